#pragma once
// Adds up what was removed from each part of the history, to tell where LevelDB has room to give back.
//
// LevelDB does so when it merges the tables that have it, which by itself may be never. A part is due when half of what
// it has on disk is not needed any more, so that the store takes twice what it holds, at most.

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>

#include <leveldb/write_batch.h>

#include "kv/keys/key_codec.h"
#include "kv/store/store.h"
#include "paxos/base/status.h"

namespace decree::kv {

// Before a merge LevelDB writes its memory to disk, and merges all its newest tables, so it must be worth it.
inline constexpr uint64_t kMergeGainBytesMin = 16 << 20;

class RemovedParts {
 public:
  // Reads the sums from the store. kDataLoss if they are malformed.
  static StatusOr<RemovedParts> Load(const Store& store);

  // A change was removed that took about so many bytes.
  void Add(Revision revision, uint64_t bytes);

  // Changes from one revision to another, which is exclusive.
  struct Stretch {
    uint64_t first = 0;
    uint64_t end = 0;
  };
  // Some neighbouring parts that are due; nothing to merge if the stretch is empty. It is empty, too, unless all that
  // are due would give back `gain_bytes_min` together.
  Stretch FindDue(const Store& store, uint64_t gain_bytes_min);
  // The stretch was merged.
  void OnMerged(Stretch stretch);

  // Adds the sums that have changed to the batch.
  void Write(leveldb::WriteBatch& batch);

 private:
  struct Part {
    uint64_t bytes = 0;   // removed since it was merged
    uint64_t enough = 0;  // it is not due before that was removed
  };

  std::map<uint64_t, Part> parts_;
  std::set<uint64_t> changed_;
};

}  // namespace decree::kv
