#include "kv/history/compaction.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <glog/logging.h>

#include "kv/keys/key_record.h"
#include "paxos/base/byte_reader.h"
#include "paxos/base/planted_bug.h"
#include "paxos/base/rare_case.h"

namespace decree::kv {
namespace {

// What one step reads: it takes some milliseconds.
constexpr size_t kRemovalBytes = 1 << 20;
constexpr size_t kRemovalChanges = 2000;

// Only reading it tells how much a version takes. So one of some is read, and counts for the others; but all that a
// deletion ends, for whoever deletes wants the room back. By a cursor, since LevelDB counts what a single read has to
// look through, and soon merges such tables: with that, puts cost a third more.
uint64_t SizeOf(Revision removed, const KeyRecord& by, Store::Cursor& changes) {
  constexpr uint64_t kReadOneOf = 16;
  if (!by.deleted && removed.main % kReadOneOf != 0) return 0;
  const std::string key = ChangeKey(removed);
  changes.Seek(key);
  if (!changes.valid() || changes.key() != key) return 0;
  return by.deleted ? changes.value().size() : changes.value().size() * kReadOneOf;
}

}  // namespace

StatusOr<std::shared_ptr<Compaction>> Compaction::Load(std::shared_ptr<Store> store, uint64_t oldest) {
  ASSIGN_OR_RETURN(RemovedParts removed, RemovedParts::Load(*store));
  Revision done{.main = 1, .sub = Revision::kLastSub};
  if (const std::optional<std::string> bytes = store->Get(MetaKey(Meta::kCompaction))) {
    ByteReader reader(*bytes);
    done = {.main = reader.U64(), .sub = reader.U32()};
    if (!reader.AtEnd()) return absl::DataLossError("the store's record of its compaction is malformed");
  }
  const bool kept_tombstones = OldestWholeRevision(*store->TakeSnapshot(), done.main) == done.main;
  std::shared_ptr<Compaction> compaction(new Compaction(std::move(store), oldest, done, std::move(removed)));
  compaction->kept_tombstones_ = kept_tombstones;
  return compaction;
}

uint64_t Compaction::OldestWholeRevision(const Store::Snapshot& snapshot, uint64_t oldest) {
  const std::optional<std::string> done = snapshot.Get(MetaKey(Meta::kCompaction));
  const bool is_untouched = !done.has_value() || ByteReader(*done).U64() < oldest;
  return is_untouched || done == snapshot.Get(MetaKey(Meta::kTombstonesKept)) ? oldest : oldest + 1;
}

std::function<void()> Compaction::HandOut(std::function<void()> work) {
  is_under_way_.store(true, std::memory_order_relaxed);
  // A state that is replaced meanwhile stays as long as its work takes.
  return [this, self = shared_from_this(), work = std::move(work)] {
    work();
    is_under_way_.store(false, std::memory_order_release);
  };
}

std::function<void()> Compaction::TakeRemoval() {
  if (is_under_way_.load(std::memory_order_acquire) || done_ >= Revision{oldest_, Revision::kLastSub}) return nullptr;
  // It would be kept waiting within LevelDB, and so would all who write.
  if (store_->PauseAfter(0) == Duration::max()) return nullptr;
  const uint64_t slack = IsPlanted(PlantedBug::kRemovedTooFar) ? 3 : 0;
  return HandOut([this, oldest = oldest_ + slack] { RemoveSome(oldest); });
}

void Compaction::RemoveSome(uint64_t oldest) {
  const std::unique_ptr<const Store::Snapshot> snapshot = store_->TakeSnapshot();
  const std::string end = ChangeKey({.main = oldest, .sub = Revision::kLastSub});
  leveldb::WriteBatch batch;
  size_t bytes = 0;
  size_t changes = 0;
  Store::Cursor at = snapshot->NewCursor();
  Store::Cursor older = snapshot->NewCursor();
  const uint64_t began_in = done_.main;
  if (began_in < oldest) RemoveKeptTombstones(at, batch);
  at.Seek(ChangeKey(done_));
  if (at.valid() && at.key() == ChangeKey(done_)) at.Next();
  for (; at.valid() && at.key() < end && bytes < kRemovalBytes && changes < kRemovalChanges; at.Next(), ++changes) {
    bytes += at.value().size() + RemoveBefore(at, oldest, older, batch);
  }
  if (!at.valid() || at.key() >= end) done_ = {.main = oldest, .sub = Revision::kLastSub};
  if (done_.main != began_in) kept_tombstones_ = true;
  Write(batch);
  unseen_from_ = store_->snapshots().next();
}

void Compaction::RemoveKeptTombstones(Store::Cursor& at, leveldb::WriteBatch& batch) {
  const std::string last = ChangeKey(done_);
  for (at.Seek(ChangeKey({.main = done_.main})); at.valid() && at.key() <= last; at.Next()) {
    const KeyChange change = RequireAllButValue(at.value());
    if (!change.record.deleted) continue;
    batch.Delete(ToSlice(at.key()));
    batch.Delete(SignpostKey(change.key, change.record.counters.modified));
    removed_.Add(change.record.counters.modified, at.value().size());
  }
}

uint64_t Compaction::RemoveBefore(const Store::Cursor& at, uint64_t oldest, Store::Cursor& older,
                                  leveldb::WriteBatch& batch) {
  const StatusOr<KeyChange> change = DecodeKeyChange(at.value());
  CHECK(change.ok()) << change.status();
  const KeyRecord& record = change->record;
  done_ = record.counters.modified;
  uint64_t bytes = 0;
  const auto remove = [&](Revision revision, bool has_signpost, uint64_t size) {
    RARE_CASE("an old version was removed");
    batch.Delete(ChangeKey(revision));
    if (has_signpost) batch.Delete(SignpostKey(change->key, revision));
    removed_.Add(revision, size);
    bytes += size;
  };
  if (const Revision previous = record.previous; previous.main != 0) {
    // A deletion does not name the version before, and there may be no such signpost.
    const bool has_signpost = record.deleted || HasSignpost(record.counters.version - 1);
    remove(previous, has_signpost, SizeOf(previous, record, older));
  }
  if (record.deleted && done_.main < oldest) remove(done_, true, at.value().size());
  return bytes;
}

void Compaction::OnLittered(KeyRange range) {
  if (littered_.has_value()) return;
  littered_ = std::move(range);
  littered_from_ = store_->snapshots().next();
}

std::function<void()> Compaction::TakeMergeOfLittered() {
  return HandOut([this, range = *std::exchange(littered_, std::nullopt)] {
    store_->Merge(HeadKey(range.first), range.end.empty() ? HeadsEnd() : HeadKey(range.end));
  });
}

std::function<void()> Compaction::TakeMerge(uint64_t gain_bytes_min) {
  if (is_under_way_.load(std::memory_order_acquire) || done_ < Revision{oldest_, Revision::kLastSub}) return nullptr;
  if (littered_.has_value() && !store_->snapshots().HasBefore(littered_from_)) return TakeMergeOfLittered();
  if (store_->snapshots().HasBefore(unseen_from_)) return nullptr;
  const RemovedParts::Stretch due = removed_.FindDue(*store_, gain_bytes_min);
  if (due.first == due.end || store_->IsFlushing()) return nullptr;
  return HandOut([this, due] {
    if (!store_->Merge(ChangeKey({.main = due.first}), ChangeKey({.main = due.end}))) return;
    removed_.OnMerged(due);
    leveldb::WriteBatch batch;
    Write(batch);
  });
}

void Compaction::Write(leveldb::WriteBatch& batch) {
  std::string done;
  PutU64(done, done_.main);
  PutU32(done, done_.sub);
  batch.Put(MetaKey(Meta::kCompaction), done);
  if (kept_tombstones_) batch.Put(MetaKey(Meta::kTombstonesKept), done);
  removed_.Write(batch);
  store_->Write(batch);
}

}  // namespace decree::kv
