#pragma once
// Removes from the store what no revision that can still be read needs, and gives its room on disk back.
//
// A change may go when a later one of its key stands at or below the oldest revision that can be read; a deletion when
// it stands below that, since a watch may start there. Each change names the one before, so a walk over the new ones in
// their order finds all that may go. Each replica does that in its own time, and goes on after a restart; the digest
// does not cover it.
//
// For the applying thread, but for the work that it hands out.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include <leveldb/write_batch.h>

#include "kv/history/removed_parts.h"
#include "kv/key_range.h"
#include "kv/keys/key_codec.h"
#include "kv/store/store.h"
#include "paxos/base/status.h"

namespace decree::kv {

class Compaction : public std::enable_shared_from_this<Compaction> {
 public:
  // Goes on from where the store says. `oldest` is the oldest revision that can be read. kDataLoss if what the store
  // says is malformed.
  static StatusOr<std::shared_ptr<Compaction>> Load(std::shared_ptr<Store> store, uint64_t oldest);

  // The oldest revision of which the store has every change. That is `oldest`, or the next one if a version before
  // 0.10.0 has removed its tombstones. For any thread.
  static uint64_t OldestWholeRevision(const Store::Snapshot& snapshot, uint64_t oldest);

  // The store now holds a state of which this is the oldest revision.
  void SetOldest(uint64_t oldest) { oldest_ = oldest; }
  uint64_t oldest() const { return oldest_; }
  // LevelDB has so many traces of deleted keys there that ranges are slow. They go with the next merge.
  void OnLittered(KeyRange range);

  // The next small step of removal; null if there is none, or while other work is under way. To be run once, on any
  // thread.
  std::function<void()> TakeRemoval();
  // The same for giving room back, which takes LevelDB up to about a second. Null also while LevelDB is busy, or
  // somebody reads a state that has what was removed, or there is less to gain than this.
  std::function<void()> TakeMerge(uint64_t gain_bytes_min);

 private:
  Compaction(std::shared_ptr<Store> store, uint64_t oldest, Revision done, RemovedParts removed)
      : store_(std::move(store)), oldest_(oldest), done_(done), removed_(std::move(removed)) {}

  std::function<void()> HandOut(std::function<void()> work);
  std::function<void()> TakeMergeOfLittered();
  void RemoveSome(uint64_t oldest);
  // Removes what a change has made superfluous, about so many bytes. `older` is moved to it.
  uint64_t RemoveBefore(const Store::Cursor& change, uint64_t oldest, Store::Cursor& older, leveldb::WriteBatch& batch);
  // Removes the tombstones that were kept while the revision of `done_` was the oldest.
  void RemoveKeptTombstones(Store::Cursor& at, leveldb::WriteBatch& batch);
  void Write(leveldb::WriteBatch& batch);

  const std::shared_ptr<Store> store_;
  uint64_t oldest_;
  std::optional<KeyRange> littered_;
  uint64_t littered_from_ = 0;  // the first snapshot that surely has none of those keys
  std::atomic<bool> is_under_way_{false};
  // For the work while it is under way, and else for the applying thread.
  Revision done_;                 // all changes up to here were walked over
  bool kept_tombstones_ = false;  // This version has done all removal in the revision of `done_`.
  RemovedParts removed_;
  uint64_t unseen_from_ = 0;  // the first snapshot without anything that was removed
};

}  // namespace decree::kv
