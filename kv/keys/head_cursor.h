#pragma once
// Walks over the keys that the store has in a range, and their counters.
//
// That may wait for the disk, and takes long where LevelDB still has traces of many deleted keys. So another thread can
// do it ahead of the command that needs it.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "kv/key_range.h"
#include "kv/keys/key_record.h"
#include "kv/store/store.h"

namespace decree::kv {

struct Head {
  std::string key;
  KeyCounters counters;
};

// The first heads of a range.
struct HeadsAhead {
  KeyRange range;
  std::vector<Head> heads{};
  bool is_complete = false;             // the range has no others
  std::atomic<uint64_t> bytes_read{0};  // from tables so far; any thread may look
  // Where LevelDB had to pass far more than it found. It goes on to the next key that exists, even beyond the range.
  std::optional<KeyRange> littered{};

  // Reads as many as show whether the range is within a budget of so many keys (limits.h).
  void Read(const Store::Snapshot& snapshot, size_t keys_max);
};

class HeadCursor {
 public:
  // Begins with `ahead`, which may be empty, and goes on in the store. Both must outlive the cursor, and no key of the
  // store may have changed since `ahead` was read.
  HeadCursor(const Store& store, const HeadsAhead& ahead) : store_(store), ahead_(ahead) {}

  // Nothing at the end of the range; it must not be called again then.
  std::optional<Head> Next();

 private:
  const Store& store_;
  const HeadsAhead& ahead_;
  size_t taken_ = 0;  // of `ahead_`
  std::unique_ptr<const Store::Snapshot> snapshot_;
  std::optional<Store::Cursor> cursor_;
};

}  // namespace decree::kv
