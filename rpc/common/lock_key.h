#pragma once

#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"

namespace decree::rpc {

// The key with which a lease waits for a lock. etcd's clients print the lease as a signed number.
inline std::string LockKeyOf(const std::string& name, uint64_t lease) {
  const bool is_negative = static_cast<int64_t>(lease) < 0;
  return absl::StrCat(name, is_negative ? "/-" : "/", absl::Hex(is_negative ? -lease : lease));
}

}  // namespace decree::rpc
