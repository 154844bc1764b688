#pragma once
// Codes for the errors that a front end must tell apart without reading their text. The code travels in the status.

#include <string>

#include "absl/strings/cord.h"
#include "paxos/base/status.h"

namespace decree::kv {

enum class ErrorReason : char { kNone, kCompacted, kFutureRevision, kTooLarge, kTooManyOperations, kDuplicateKey };

inline constexpr char kErrorReasonKey[] = "decree.kv.ErrorReason";

inline Status WithReason(Status status, ErrorReason reason) {
  if (reason != ErrorReason::kNone)
    status.SetPayload(kErrorReasonKey, absl::Cord(std::string(1, static_cast<char>(reason))));
  return status;
}

inline ErrorReason ReasonOf(const Status& status) {
  const auto payload = status.GetPayload(kErrorReasonKey);
  return payload.has_value() ? static_cast<ErrorReason>((*payload)[0]) : ErrorReason::kNone;
}

inline Status TooLargeError(const std::string& text) {
  return WithReason(absl::InvalidArgumentError(text), ErrorReason::kTooLarge);
}

// Puts `prefix` before the text of an error, and keeps its reason.
inline Status WithPrefix(const std::string& prefix, const Status& error) {
  return WithReason(Status(error.code(), StrCat(prefix, error.message())), ReasonOf(error));
}

}  // namespace decree::kv
