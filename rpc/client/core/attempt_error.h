#pragma once
// Works out what a failed attempt means for its request, as far as a client can know.

#include <optional>
#include <string>

#include <grpcpp/client_context.h>
#include <grpcpp/support/status.h>

#include "decree/v1/kv.pb.h"
#include "paxos/base/status.h"
#include "paxos/base/time.h"

namespace decree::rpc {

// How an attempt ended, from the client's point of view.
struct AttemptEnd {
  grpc::Status status;
  // The server's detail; nothing if the error is not the server's.
  std::optional<v1::ErrorDetail> detail;
  // Whether the request may have reached the server.
  bool was_sent = true;
};

// The end of a failed call. `never_connected`: its channel had no connection during the call.
AttemptEnd EndOf(const grpc::Status& status, const grpc::ClientContext& context, bool never_connected);

// A failure and its consequences.
struct AttemptError {
  absl::StatusCode code = absl::StatusCode::kUnknown;
  std::string text;
  // The server's detail; empty if the error is not the server's.
  v1::ErrorDetail detail;
  // Whether the request may have been carried out, or may still be.
  bool may_have_run = true;
  // Whether the request has left this process. If not, sending it again costs nothing.
  bool was_sent = true;
  // Whether the request may succeed if it is sent again.
  bool is_transient = false;
  // Whether the node itself did not answer, so that it is better to ask another.
  bool is_broken = false;
  // Whether there was no sign at all, not even of a lost connection, which can take long to notice.
  bool is_silent = false;
  // Whether the node asked the client to try another.
  bool asks_another = false;
  // Whether it has not been sent again for want of a retry budget.
  bool was_held_back = false;

  Duration retry_after() const { return Milliseconds(detail.retry_after_ms()); }
};

// The error of a request that has not left this process.
AttemptError LocalError(absl::StatusCode code, std::string text);

// The same for a request that was called off.
AttemptError CancelledError();

// Interprets a failure; `end` must not be OK. `endpoint` and `waited` appear in the text.
AttemptError ReadAttemptError(const AttemptEnd& end, const std::string& endpoint, Duration waited);

// A request over all its attempts.
struct RequestEnd {
  std::string what;  // "put"
  bool is_write = false;
  bool is_read = false;
  bool changes_cluster = false;
  bool may_have_run = false;
  int attempts = 0;
  uint64_t session = 0;
  uint64_t number = 0;
};

// The error that the caller gets. For a write, the text ends with whether it may have been carried out; if that is
// unknown, the detail has the session and number by which to ask.
Status MakeRequestError(const AttemptError& error, const RequestEnd& request);

}  // namespace decree::rpc
