#pragma once
// The keys that a snapshot of the store has in some ranges, and their counters.
//
// Finding them may wait for the disk, and takes long where LevelDB still has traces of many deleted keys: it passes
// these one by one, up to the next key that exists, even beyond the range. So whatever was found is remembered, and
// also where there was nothing. Another thread can then read ahead of the commands that need it, and ranges that are
// approached in ascending order pass each trace once, however many they are.
//
// For one thread at a time.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "kv/key_range.h"
#include "kv/keys/keys.h"
#include "kv/store/store.h"

namespace decree::kv {

// A range whose keys are read, until there are more than `keys_max` or they have more than `bytes_max`.
struct RangeLookup {
  KeyRange range;
  size_t keys_max = 0;
  size_t bytes_max = kBudgetBytes;
  bool reads_values = false;  // which then count among the bytes
};

class StoredHeads {
 public:
  explicit StoredHeads(std::shared_ptr<const Store::Snapshot> snapshot) : snapshot_(std::move(snapshot)) {}

  void VisitRange(const KeyRange& range, const HeadVisitor& visit);

  // Reads so much of the ranges that visits within their limits do not wait for the disk.
  void ReadAhead(std::vector<RangeLookup> lookups);
  // What that has read from tables so far. Any thread may ask.
  uint64_t bytes_read() const { return bytes_read_; }
  // Where it had to pass far more than it found.
  const std::optional<KeyRange>& littered() const { return littered_; }

 private:
  struct Found {
    KeyCounters counters;
    std::string sought;  // there is no other key from here on and before this one
  };
  using Position = std::map<std::string, Found>::iterator;

  // The first key that is not below `first`, or the end. `known` is the first such key among those found so far.
  Position Find(const std::string& first, Position known);
  void ReadAhead(const RangeLookup& lookup);

  const std::shared_ptr<const Store::Snapshot> snapshot_;
  std::optional<Store::Cursor> cursor_;
  std::optional<std::string> after_cursor_;  // the least string above the key at which the cursor stands
  std::map<std::string, Found> found_;
  std::optional<std::string> nothing_from_;
  std::atomic<uint64_t> bytes_read_{0};
  std::optional<KeyRange> littered_;
};

}  // namespace decree::kv
