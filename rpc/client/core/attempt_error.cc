#include "rpc/client/core/attempt_error.h"

#include <utility>

#include "rpc/client/errors.h"
#include "rpc/common/grpc_status.h"

namespace decree::rpc {
namespace {

// gRPC names the peer as soon as the call has a connection, and before that only the target.
bool HadConnection(const grpc::ClientContext& context) {
  const std::string peer = context.peer();
  return peer.starts_with("ipv4:") || peer.starts_with("ipv6:") || peer.starts_with("unix:");
}

}  // namespace

AttemptEnd EndOf(const grpc::Status& status, const grpc::ClientContext& context, bool never_connected) {
  // gRPC forgets the peer of a call that times out or is cancelled.
  const bool was_cut_off =
      status.error_code() == grpc::StatusCode::DEADLINE_EXCEEDED || status.error_code() == grpc::StatusCode::CANCELLED;
  const bool was_sent = HadConnection(context) || (was_cut_off && !never_connected);
  return {.status = status, .detail = ReadErrorDetail(context), .was_sent = was_sent};
}

AttemptError LocalError(absl::StatusCode code, std::string text) {
  AttemptError error;
  error.code = code;
  error.text = std::move(text);
  error.may_have_run = false;
  error.was_sent = false;
  error.is_transient = IsTransient(code, error.detail);
  return error;
}

AttemptError CancelledError() { return LocalError(absl::StatusCode::kCancelled, "the request was cancelled"); }

AttemptError ReadAttemptError(const AttemptEnd& end, const std::string& endpoint, Duration waited) {
  const grpc::Status& status = end.status;
  AttemptError error;
  error.code = static_cast<absl::StatusCode>(status.error_code());
  error.text = status.error_message();
  error.is_transient = IsTransient(error.code, end.detail.value_or(v1::ErrorDetail()));

  if (end.detail.has_value()) {
    error.detail = *end.detail;
    error.may_have_run = end.detail->outcome() != v1::ErrorDetail::OUTCOME_NOT_EXECUTED;
    error.asks_another = end.detail->reason() == v1::ErrorDetail::REASON_ASK_ANOTHER;
    if (error.code == absl::StatusCode::kUnimplemented) {
      error.text =
          StrCat(endpoint, " does not know this request (", error.text, "); check the port, and the node's version");
    }
    return error;
  }
  error.was_sent = end.was_sent;
  error.may_have_run = error.was_sent;
  switch (status.error_code()) {
    case grpc::StatusCode::UNAVAILABLE:
      error.is_broken = true;
      error.text = StrCat(error.was_sent ? "the connection to " : "cannot connect to ", endpoint,
                          error.was_sent ? " is lost (" : " (", ReasonOf(status), ")");
      break;
    case grpc::StatusCode::DEADLINE_EXCEEDED:
      error.is_broken = true;
      error.is_silent = error.was_sent;
      error.text = StrCat(endpoint, error.was_sent ? " did not respond" : " could not be reached", " within ",
                          ToMilliseconds(waited), " ms");
      break;
    case grpc::StatusCode::CANCELLED:
      error.is_transient = true;
      error.is_broken = true;
      // Those that we cancel after they were sent do not come here, so the node has ended it half-way.
      error.text = error.was_sent ? StrCat(endpoint, " aborted the request")
                                  : StrCat(endpoint, " could not be reached within ", ToMilliseconds(waited), " ms");
      break;
    case grpc::StatusCode::UNIMPLEMENTED:
      error.may_have_run = false;
      error.text = StrCat(endpoint, " does not know this request",
                          status.error_message().empty() ? "" : StrCat(" (", status.error_message(), ")"),
                          "; is it a decreed of this version?");
      break;
    case grpc::StatusCode::RESOURCE_EXHAUSTED:
      // gRPC would also refuse a message that is too large, but `ClientCore` sends none.
      error.text = StrCat(endpoint, " ran out of memory for requests, and aborted this one");
      break;
    default:
      // gRPC itself refused the request, here or at the node, and would do so again.
      error.is_transient = false;
      break;
  }
  return error;
}

Status MakeRequestError(const AttemptError& error, const RequestEnd& request) {
  std::string text = error.text;
  v1::ErrorDetail detail = error.detail;
  if (!request.is_read) CutVerdict(text, detail);  // It covers the last attempt; the verdict on all attempts follows.
  if (error.was_held_back) text += "; the retry budget is used up";
  // The way to the leader says nothing about a refusal that would come again.
  if (request.attempts > 1 && (error.is_transient || request.may_have_run))
    text += StrCat(" (after ", request.attempts, " attempts)");
  const bool is_unknown = (request.is_write || request.changes_cluster) && request.may_have_run;
  if (request.is_write) text.append(is_unknown ? kMayHappen : kNotCarriedOut);
  if (request.changes_cluster && is_unknown) text.append("; the request may have been executed");
  Status status(error.code, std::string_view(request.what).empty() ? text : StrCat(request.what, ": ", text));
  detail.clear_verdict_bytes();
  detail.set_outcome(is_unknown ? v1::ErrorDetail::OUTCOME_UNKNOWN : v1::ErrorDetail::OUTCOME_NOT_EXECUTED);
  // The caller's next request will have another number.
  detail.set_safe_to_retry(!is_unknown);
  detail.set_transient(error.is_transient);
  if (is_unknown) {
    detail.set_session(request.session);
    detail.set_number(request.number);
  }
  return WithDetail(std::move(status), detail);
}

}  // namespace decree::rpc
