#pragma once
// Errors on their way to a client: a gRPC status, and beside it an ErrorDetail in the trailer
// `decree-error-bin` that says whether the request may have been carried out and who leads.

#include <optional>
#include <string>

#include <grpcpp/client_context.h>
#include <grpcpp/support/status.h>

#include "decree/v1/kv.pb.h"
#include "paxos/base/status.h"

namespace decree::rpc {

inline constexpr char kErrorDetailKey[] = "decree-error-bin";

// Why a request failed, with all details.
struct Failure {
  grpc::StatusCode code = grpc::StatusCode::UNKNOWN;
  std::string text;
  v1::ErrorDetail detail;

  grpc::Status ToStatus() const { return grpc::Status(code, text); }
  // The detail as it is sent, with what follows from the code.
  v1::ErrorDetail ToDetail() const;
  // The failure as part of a message. A status number that is no valid code becomes UNKNOWN.
  v1::RequestError ToRequestError() const;
  static Failure FromRequestError(v1::RequestError error);
};

// The request was not carried out and never will be, so the client may safely send it again.
Failure NotExecuted(grpc::StatusCode code, std::string text);
// The same because of overload: the client may try again in a moment.
Failure Overloaded(std::string text);
// The same because this node cannot help at the moment: the client may ask another.
Failure AskAnother(std::string text);
// The request may have been carried out, or may still be.
Failure OutcomeUnknown(grpc::StatusCode code, std::string text);

// What `ErrorDetail.transient` says, which nodes before version 0.7.0 do not set.
bool IsTransient(grpc::StatusCode code, const v1::ErrorDetail& detail);

// How the error text of a failed write ends, for either outcome.
inline constexpr char kNotCarriedOut[] = "; the write was not carried out";
inline constexpr char kMayHappen[] = "; the write may have been carried out, or may yet be";
// How the error text of a failed read ends, and what may follow.
inline constexpr char kNotServed[] = "; the read was not served";
inline constexpr char kStaleWouldBe[] = ", a stale read would be";
// The error text where there is no room for the answer; see `Budget`.
inline constexpr char kNoRoomForAnswer[] = "answers that clients have not taken yet leave no room for this one";
// Removes such an ending from the text.
void CutVerdict(std::string& text);

// gRPC's error text; if there was no connection, only the system's reason, such as "Connection refused".
std::string ReasonOf(const grpc::Status& status);

// The likely cause, starting with "; ", if a TCP connection was made but failed before HTTP/2 began; otherwise empty.
// gRPC has no code for that case, so this is only a hint.
std::string HandshakeAdvice(const grpc::Status& status, bool uses_tls);

// Converts Abseil's status, whose codes are the same.
grpc::Status ToGrpc(const Status& status);

// The detail of a finished call. Nothing if the server sent none, as when the connection broke; then the outcome is
// unknown.
std::optional<v1::ErrorDetail> ReadErrorDetail(const grpc::ClientContext& context);

}  // namespace decree::rpc
