#pragma once
// A range of clients' keys, which sort as unsigned bytes.

#include <string>
#include <string_view>

#include "kv/limits.h"
#include "paxos/base/status.h"

namespace decree::kv {

struct KeyRange {
  std::string first;  // the first key, inclusive
  std::string end;    // the end, exclusive; empty means no end

  bool Contains(std::string_view key) const { return key >= first && (end.empty() || key < end); }
  // Those of its keys that begin with `prefix`.
  KeyRange WithPrefix(const std::string& prefix) const;

  friend bool operator==(const KeyRange&, const KeyRange&) = default;
};

// The end of the range of keys that begin with `prefix`; empty if that range has no end.
std::string PrefixEnd(std::string prefix);

// The range that a request or an operation names by `first`, `end` and `prefix`.
template <typename Message>
KeyRange RangeOf(const Message& message) {
  return KeyRange{.first = message.first(), .end = message.end()}.WithPrefix(message.prefix());
}

// kInvalidArgument if one of these is longer than a key may be.
template <typename Message>
Status CheckRangeOf(const Message& message) {
  for (const std::string* bound : {&message.first(), &message.end(), &message.prefix()}) {
    if (!bound->empty()) RETURN_IF_ERROR(CheckKey(*bound));
  }
  return OkStatus();
}

}  // namespace decree::kv
