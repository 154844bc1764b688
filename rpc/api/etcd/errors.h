#pragma once
// etcd's errors. Its clients compare the exact text.

#include <string>

#include "rpc/common/failure.h"

namespace decree::rpc::etcd {

inline constexpr char kCompactedText[] = "etcdserver: mvcc: required revision has been compacted";

// An error that reaches the client unchanged.
inline Failure Verbatim(absl::StatusCode code, std::string text) { return {.code = code, .text = std::move(text)}; }
inline Failure Invalid(const char* text) {
  return Verbatim(absl::StatusCode::kInvalidArgument, StrCat("etcdserver: ", text));
}
// The error for one of Decree's reasons that etcd has a text for.
Failure ErrorFor(v1::ErrorDetail::Reason reason);
// To etcd's clients, this means that the outcome is unknown.
Failure TimedOut();

// Errors without an equivalent in etcd keep their code and text.
Failure Translate(const Failure& failure);

}  // namespace decree::rpc::etcd
