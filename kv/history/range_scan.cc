#include "kv/history/range_scan.h"

#include <algorithm>
#include <utility>

#include "kv/history/change_runs.h"
#include "kv/keys/key_codec.h"
#include "kv/keys/record_reader.h"

namespace decree::kv {
namespace {

// Reading this much of a value takes about as long as a step.
constexpr size_t kStepBytes = 4096;

// Reads changes without filling the block cache: a scan must not push out what others read often.
class ChangeSource {
 public:
  explicit ChangeSource(const Store::Snapshot& snapshot) : snapshot_(snapshot) {}
  std::optional<std::string> Get(std::string_view key) const { return snapshot_.GetUncached(key); }

 private:
  const Store::Snapshot& snapshot_;
};

class RangeScan {
 public:
  RangeScan(const Store::Snapshot& snapshot, RecordCache& cache, const KeyRange& range, uint64_t revision,
            const ScanOptions& options)
      : range_(range),
        revision_(revision),
        options_(options),
        changes_(snapshot),
        cache_(cache),
        runs_(snapshot),
        heads_(snapshot.NewCursor()) {
    if (revision != kNewestRevision) signposts_ = snapshot.NewCursor();
    if (options.is_reverse) {
      heads_.SeekBefore(range.end.empty() ? HeadsEnd() : HeadKey(range.end));
      if (signposts_) signposts_->SeekBefore(range.end.empty() ? SignpostsEnd() : SignpostKey(range.end, {}));
    } else {
      heads_.Seek(HeadKey(range.first));
      if (signposts_) signposts_->Seek(SignpostKey(range.first, {}));
    }
  }

  std::optional<std::string> Run(const RangeVisitor& visit) {
    for (std::string passed = range_.end; FindNext(); ++steps_) {
      if (steps_ >= options_.steps_max || !Visit(visit)) return options_.is_reverse ? passed : key_;
      Pass();
      passed.swap(key_);
    }
    return std::nullopt;
  }

 private:
  static bool IsAt(Kind kind, const Store::Cursor& cursor) { return cursor.valid() && KindOf(cursor.key()) == kind; }

  // Finds the next key among heads and signposts. False if the range has none.
  bool FindNext() {
    has_head_ = IsAt(Kind::kHead, heads_);
    if (has_head_) key_ = KeyOfHead(heads_.key());
    has_signpost_ = signposts_.has_value() && IsAt(Kind::kSignpost, *signposts_);
    if (has_signpost_) {
      std::string key = KeyOfSignpost(signposts_->key());
      has_head_ = has_head_ && (options_.is_reverse ? key_ >= key : key_ <= key);
      has_signpost_ = !has_head_ || key_ == key;
      if (has_signpost_) key_ = std::move(key);
    }
    return (has_head_ || has_signpost_) && range_.Contains(key_);
  }

  // False if the visitor has had enough.
  bool Visit(const RangeVisitor& visit) {
    std::optional<KeyCounters> head;
    if (has_head_) head = RequireKeyCounters(heads_.value());
    if (IsUnchanged(head)) return visit(key_, RecordOf(*head));
    const std::optional<KeyRecord> record = RecordThen(head);
    return !record.has_value() || visit(key_, *record);
  }

  // The record at the revision of a key that has changed since. Moves among the key's signposts.
  std::optional<KeyRecord> RecordThen(const std::optional<KeyCounters>& head) {
    for (std::optional<Revision> at = ChainBegin(head); at.has_value(); ++steps_) {
      KeyRecord record = ReadChange(changes_, key_, *at);
      steps_ += record.value.size() / kStepBytes;
      if (at->main <= revision_) return record.deleted ? std::nullopt : std::optional(std::move(record));
      CHECK(record.previous < *at) << "the chain of changes leads back to revision " << at->main;
      if (record.counters.create_revision > revision_) return std::nullopt;
      at = record.previous;
    }
    return std::nullopt;
  }

  // Valid until the next call.
  const KeyRecord& RecordOf(const KeyCounters& head) {
    record_.counters = head;
    record_.value.clear();
    if (options_.needs_value(head)) ReadValue(head);
    return record_;
  }

  void ReadValue(const KeyCounters& head) {
    steps_ += head.value_bytes / kStepBytes;
    const size_t values_left = options_.values_ahead - std::min(options_.values_ahead, values_read_++);
    if (cache_.ReadValueAt(key_, head.modified.main, record_.value)) return;
    if (!options_.is_reverse && !runs_.Covers(key_)) runs_.ReadAhead({.first = key_, .end = range_.end}, values_left);
    std::optional<std::string> change = runs_.Take(head.modified);
    if (!change.has_value()) change = ReadChangeBytes(changes_, head.modified);
    record_.value = RequireChangeOf(key_, *change).value;
    if (options_.fills_cache) cache_.Offer(*std::move(change));
  }

  // The change from which to follow the chain back; nothing if the key did not exist.
  std::optional<Revision> ChainBegin(const std::optional<KeyCounters>& head) {
    if (has_signpost_) {
      signposts_->Seek(SignpostKey(key_, {.main = revision_, .sub = Revision::kLastSub}));
      if (signposts_->valid() && signposts_->key() < SignpostsEnd(key_)) return RevisionOfSignpost(signposts_->key());
    }
    if (!head.has_value() || head->create_revision > revision_) return std::nullopt;
    return head->modified;
  }

  bool IsUnchanged(const std::optional<KeyCounters>& head) const {
    return head.has_value() && head->modified.main <= revision_;
  }

  void Pass() {
    if (options_.is_reverse) {
      if (has_head_) heads_.Previous();
      if (has_signpost_) signposts_->SeekBefore(SignpostKey(key_, {}));
    } else {
      if (has_head_) heads_.Next();
      if (has_signpost_) signposts_->Seek(SignpostsEnd(key_));
    }
  }

  const KeyRange& range_;
  const uint64_t revision_;
  const ScanOptions& options_;
  const ChangeSource changes_;
  RecordCache& cache_;
  ChangeRuns runs_;
  size_t values_read_ = 0;
  Store::Cursor heads_;
  std::optional<Store::Cursor> signposts_;  // for older revisions
  size_t steps_ = 0;
  KeyRecord record_;  // Its memory serves one key after the other.

  // The current key, and whether it has a head and signposts.
  std::string key_;
  bool has_head_ = false;
  bool has_signpost_ = false;
};

std::optional<std::string> ScanNewestKeys(const Store::Snapshot& snapshot, const KeyRange& range,
                                          const RangeVisitor& visit, size_t steps_max) {
  const std::string end = range.end.empty() ? HeadsEnd() : HeadKey(range.end);
  const KeyRecord nothing;
  Store::Cursor heads = snapshot.NewCursor();
  heads.Seek(HeadKey(range.first));
  for (size_t steps = 0; heads.valid(); heads.Next(), ++steps) {
    const std::string_view head = heads.key();
    if (head >= end) break;
    if (steps >= steps_max || !visit(KeyOfHead(head), nothing)) return std::string(KeyOfHead(head));
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::string> ScanRange(const Store::Snapshot& snapshot, RecordCache& cache, const KeyRange& range,
                                     uint64_t revision, const RangeVisitor& visit, const ScanOptions& options) {
  if (!options.needs_records && !options.is_reverse && revision == kNewestRevision)
    return ScanNewestKeys(snapshot, range, visit, options.steps_max);
  return RangeScan(snapshot, cache, range, revision, options).Run(visit);
}

}  // namespace decree::kv
