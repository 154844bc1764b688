#pragma once
// The most recent changes, in memory, so that watchers who keep up never read the store.
//
// Not thread-safe.

#include <cstdint>
#include <deque>
#include <memory>
#include <string>

#include "kv/keys/key_record.h"

namespace decree::kv {

struct RecordedChange {
  std::string key;
  KeyRecord record;

  Revision revision() const { return record.counters.modified; }
  // About the memory that it takes.
  size_t bytes() const { return key.size() + record.value.size() + sizeof(*this); }
};
using ChangePtr = std::shared_ptr<const RecordedChange>;

// Decodes a change as the store has it.
ChangePtr DecodeRecordedChange(std::string_view bytes);

class ChangeRing {
 public:
  // `revision` is the store's newest; the ring gets every later change.
  ChangeRing(uint64_t revision, size_t bytes_max) : bytes_max_(bytes_max), first_{.main = revision + 1} {}

  void Add(const std::string& key, const KeyRecord& record);

  // Whether the ring holds every change from this position on.
  bool Covers(Revision from) const { return from >= first_; }
  // The changes from this position on. Valid until the next `Add`.
  std::deque<ChangePtr>::const_iterator From(Revision from) const;
  std::deque<ChangePtr>::const_iterator end() const { return changes_.end(); }
  // Null if the ring does not hold this change.
  ChangePtr Find(Revision revision) const;

 private:
  size_t bytes_max_;
  size_t bytes_ = 0;
  Revision first_;
  std::deque<ChangePtr> changes_;
};

}  // namespace decree::kv
