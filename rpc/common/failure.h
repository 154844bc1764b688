#pragma once
// Errors on their way to a client: a gRPC status, and beside it an ErrorDetail in the trailer
// `decree-error-bin` that says whether the request may have been carried out and who leads.

#include <string>
#include <string_view>

#include "decree/v1/kv.pb.h"
#include "paxos/base/status.h"

namespace decree::rpc {

// Why a request failed, with all details.
struct Failure {
  absl::StatusCode code = absl::StatusCode::kUnknown;
  std::string text;
  v1::ErrorDetail detail;

  // Ends the text with what became of the request, such as kNotCarriedOut, in place of an earlier verdict.
  void SetVerdict(std::string_view verdict);
  // The detail as it is sent, with what follows from the code.
  v1::ErrorDetail ToDetail() const;
  // The failure as part of a message. A status number that is no valid code becomes UNKNOWN.
  v1::RequestError ToRequestError() const;
  static Failure FromRequestError(v1::RequestError error);
};

// The request was not carried out and never will be, so the client may safely send it again.
Failure NotExecuted(absl::StatusCode code, std::string text, std::string_view verdict = "");
// The same because of overload: the client may try again in a moment.
Failure Overloaded(std::string text, std::string_view verdict = "");
// The same because this node cannot help at the moment: the client may ask another.
Failure AskAnother(std::string text, std::string_view verdict = "");
// The request may have been carried out, or may still be.
Failure OutcomeUnknown(absl::StatusCode code, std::string text, std::string_view verdict = "");

inline Failure WithReason(Failure failure, v1::ErrorDetail::Reason reason) {
  failure.detail.set_reason(reason);
  return failure;
}

// What `ErrorDetail.transient` says, which nodes before version 0.7.0 do not set.
bool IsTransient(absl::StatusCode code, const v1::ErrorDetail& detail);

// How the error text of a failed write ends, for either outcome. Clients of version 0.8.0 match these exact texts.
inline constexpr char kNotCarriedOut[] = "; the write was not carried out";
inline constexpr char kMayHappen[] = "; the write may have been carried out, or may yet be";
// How the error text of a failed read ends, and what may follow.
inline constexpr char kNotServed[] = "; the read was not served";
inline constexpr char kStaleWouldBe[] = ", but a stale read (--read stale) would succeed";
// The error text where there is no room for the answer; see `Budget`.
inline constexpr char kNoRoomForAnswer[] = "the response buffer is full: clients are not reading their responses";
// Removes the verdict from the text of the error with this detail.
void CutVerdict(std::string& text, v1::ErrorDetail& detail);

}  // namespace decree::rpc
