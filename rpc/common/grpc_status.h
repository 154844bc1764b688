#pragma once
// Converts errors to and from gRPC's status and trailers.

#include <optional>
#include <string>

#include <grpcpp/client_context.h>
#include <grpcpp/support/status.h>

#include "rpc/common/failure.h"

namespace decree::rpc {

// The trailer that carries an ErrorDetail.
inline constexpr char kErrorDetailKey[] = "decree-error-bin";

// gRPC's error text; if there was no connection, only the system's reason, such as "Connection refused".
std::string ReasonOf(const grpc::Status& status);

// The likely cause, starting with "; ", if a TCP connection was made but failed before HTTP/2 began; otherwise empty.
// gRPC has no code for that case, so this is only a hint.
std::string HandshakeAdvice(const grpc::Status& status, bool uses_tls, bool has_certificate);

// Converts Abseil's status, whose codes are the same.
grpc::Status ToGrpc(const Status& status);
// Without the detail, which travels in the trailer.
grpc::Status ToGrpc(const Failure& failure);

// The detail of a finished call. Nothing if the server sent none, as when the connection broke; then the outcome is
// unknown.
std::optional<v1::ErrorDetail> ReadErrorDetail(const grpc::ClientContext& context);

}  // namespace decree::rpc
