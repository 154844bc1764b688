#include "kv/key_range.h"

#include <algorithm>

namespace decree::kv {

KeyRange KeyRange::WithPrefix(const std::string& prefix) const {
  KeyRange both{.first = std::max(first, prefix), .end = PrefixEnd(prefix)};
  if (both.end.empty() || (!end.empty() && end < both.end)) both.end = end;
  return both;
}

std::string PrefixEnd(std::string prefix) {
  while (prefix.ends_with('\xff')) prefix.pop_back();
  if (!prefix.empty()) ++prefix.back();
  return prefix;
}

}  // namespace decree::kv
