#pragma once
// Reads a range of keys as of one revision.
//
// Heads name the keys that exist now, and signposts also those that were deleted. Both sort by key, so one pass over
// the two side by side meets every key once. A key's record at the revision is found by following the chain of its
// changes back from the oldest signpost newer than the revision, or from its head.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "kv/key_range.h"
#include "kv/keys/key_record.h"
#include "kv/keys/record_cache.h"
#include "kv/store/store.h"

namespace decree::kv {

// The most steps of one scan, which bounds its time. Keys that did not exist at the revision count too, and so do later
// changes that have to be passed, a large value as one step for each 4 KiB.
inline constexpr size_t kStepsMax = 20'000;

struct ScanOptions {
  bool is_reverse = false;
  // Whether the visitor needs the value of a key with these counters. If not, its record may come without.
  std::function<bool(const KeyCounters&)> needs_value = [](const KeyCounters&) { return true; };
  // Whether what it reads is offered to the cache. A long scan must not push out what others read often.
  bool fills_cache = false;
  size_t steps_max = kStepsMax;
  // The visitor takes the values of this many keys at most, which may be read ahead.
  size_t values_ahead = 0;
  // If false, the visitor may get empty records.
  bool needs_records = true;
};

// Stands for the snapshot's own revision, which is read faster: heads tell all.
inline constexpr uint64_t kNewestRevision = UINT64_MAX;

// Receives a key and its record, which may lack `previous`. Returns false to stop; that key then counts as not visited.
using RangeVisitor = std::function<bool(std::string_view key, const KeyRecord& record)>;

// Visits the keys of the range that existed at `revision`, in order. Returns the `first` of what is left of the range,
// or in reverse its `end`; nothing if nothing is left.
std::optional<std::string> ScanRange(const Store::Snapshot& snapshot, RecordCache& cache, const KeyRange& range,
                                     uint64_t revision, const RangeVisitor& visit, const ScanOptions& options);

}  // namespace decree::kv
