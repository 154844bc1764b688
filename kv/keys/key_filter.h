#pragma once
// How ranges choose and order keys by their counters. `Range` is a request or an operation, which name these alike.

#include <cstdint>

#include "kv/keys/key_record.h"

namespace decree::kv {

template <typename Range>
bool HasFilters(const Range& range) {
  return range.min_create_revision() != 0 || range.max_create_revision() != 0 || range.min_mod_revision() != 0 ||
         range.max_mod_revision() != 0;
}

// Whether the key's revisions lie within the range's bounds.
template <typename Range>
bool PassesFilters(const Range& range, const KeyCounters& counters) {
  const auto is_between = [](uint64_t revision, uint64_t min, uint64_t max) {
    return revision >= min && (max == 0 || revision <= max);
  };
  return is_between(counters.create_revision, range.min_create_revision(), range.max_create_revision()) &&
         is_between(counters.modified.main, range.min_mod_revision(), range.max_mod_revision());
}

// The counter by which the range is sorted; 0 if it is none.
template <typename Range>
uint64_t RankOf(const Range& range, const KeyCounters& counters) {
  switch (range.sort()) {
    case Range::SORT_VERSION:
      return counters.version;
    case Range::SORT_CREATE_REVISION:
      return counters.create_revision;
    case Range::SORT_MOD_REVISION:
      return counters.modified.main;
    default:
      return 0;
  }
}

}  // namespace decree::kv
