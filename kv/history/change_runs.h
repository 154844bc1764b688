#pragma once
// Reads ahead the values of a range whose keys were written one after the other, as by an import.
//
// The store orders changes by revision. Looking one up costs thirty times as much as stepping a cursor to the next, so
// runs of consecutive revisions are read with a cursor, whatever the order of their keys.
//
// Not thread-safe.

#include <cstddef>
#include <map>
#include <optional>
#include <span>
#include <string>

#include "kv/key_range.h"
#include "kv/keys/key_codec.h"
#include "kv/store/store.h"

namespace decree::kv {

class ChangeRuns {
 public:
  // `snapshot` must outlive this object.
  explicit ChangeRuns(const Store::Snapshot& snapshot) : snapshot_(snapshot) {}

  // Whether the last `ReadAhead` has looked at this key, which must not lie before its range.
  bool Covers(const std::string& key) const { return key <= last_key_; }
  // Replaces what was read ahead by the runs among the first keys of the range, `keys_max` at most.
  void ReadAhead(const KeyRange& range, size_t keys_max);
  // The change as the store has it; nothing if it was not read ahead.
  std::optional<std::string> Take(Revision revision);

 private:
  void ReadRun(std::span<const Revision> run);

  const Store::Snapshot& snapshot_;
  std::optional<Store::Cursor> heads_;
  std::optional<Store::Cursor> changes_;
  std::string last_key_;
  std::map<Revision, std::string> read_;
};

}  // namespace decree::kv
