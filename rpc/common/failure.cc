#include "rpc/common/failure.h"

#include <initializer_list>
#include <string_view>
#include <utility>

namespace decree::rpc {
namespace {

// When a client that was refused for overload should try again.
constexpr uint32_t kOverloadRetryMs = 50;

Failure MakeFailure(absl::StatusCode code, std::string text, std::string_view verdict,
                    v1::ErrorDetail::Outcome outcome) {
  Failure failure{.code = code, .text = std::move(text), .detail = {}};
  failure.text += verdict;
  failure.detail.set_verdict_bytes(static_cast<uint32_t>(verdict.size()));
  failure.detail.set_outcome(outcome);
  failure.detail.set_safe_to_retry(outcome == v1::ErrorDetail::OUTCOME_NOT_EXECUTED);
  return failure;
}

}  // namespace

void Failure::SetVerdict(std::string_view verdict) {
  CutVerdict(text, detail);
  text += verdict;
  detail.set_verdict_bytes(static_cast<uint32_t>(verdict.size()));
}

v1::ErrorDetail Failure::ToDetail() const {
  v1::ErrorDetail sent = detail;
  sent.set_transient(IsTransient(code, detail));
  return sent;
}

v1::RequestError Failure::ToRequestError() const {
  v1::RequestError error;
  error.set_code(static_cast<int>(code));
  error.set_message(text);
  *error.mutable_detail() = ToDetail();
  return error;
}

Failure Failure::FromRequestError(v1::RequestError error) {
  const bool is_known = error.code() > 0 && error.code() <= static_cast<int>(absl::StatusCode::kUnauthenticated);
  return {.code = is_known ? static_cast<absl::StatusCode>(error.code()) : absl::StatusCode::kUnknown,
          .text = std::move(*error.mutable_message()),
          .detail = std::move(*error.mutable_detail())};
}

Failure NotExecuted(absl::StatusCode code, std::string text, std::string_view verdict) {
  return MakeFailure(code, std::move(text), verdict, v1::ErrorDetail::OUTCOME_NOT_EXECUTED);
}

Failure Overloaded(std::string text, std::string_view verdict) {
  Failure failure = NotExecuted(absl::StatusCode::kResourceExhausted, std::move(text), verdict);
  failure.detail.set_retry_after_ms(kOverloadRetryMs);
  return failure;
}

Failure AskAnother(std::string text, std::string_view verdict) {
  Failure failure = NotExecuted(absl::StatusCode::kUnavailable, std::move(text), verdict);
  failure.detail.set_reason(v1::ErrorDetail::REASON_ASK_ANOTHER);
  return failure;
}

Failure OutcomeUnknown(absl::StatusCode code, std::string text, std::string_view verdict) {
  return MakeFailure(code, std::move(text), verdict, v1::ErrorDetail::OUTCOME_UNKNOWN);
}

bool IsTransient(absl::StatusCode code, const v1::ErrorDetail& detail) {
  // Somebody has to make room, and should hear of it at once.
  if (detail.reason() == v1::ErrorDetail::REASON_DISK_FULL) return false;
  return code == absl::StatusCode::kUnavailable || code == absl::StatusCode::kDeadlineExceeded ||
         code == absl::StatusCode::kResourceExhausted;
}

void CutVerdict(std::string& text, v1::ErrorDetail& detail) {
  const size_t bytes = detail.verdict_bytes();
  detail.clear_verdict_bytes();
  if (bytes > 0 && bytes <= text.size() && text[text.size() - bytes] == ';') {
    text.erase(text.size() - bytes);
    return;
  }
  // Nodes before version 0.9.0 use exactly these verdicts, and neither set the length nor update it when they forward.
  using Texts = std::initializer_list<std::string_view>;
  for (const std::string_view verdict : Texts{kNotCarriedOut, kMayHappen, ", a stale read would be", kNotServed}) {
    if (text.ends_with(verdict)) text.resize(text.size() - verdict.size());
  }
}

}  // namespace decree::rpc
