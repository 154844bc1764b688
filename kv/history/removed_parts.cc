#include "kv/history/removed_parts.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "paxos/base/byte_reader.h"

namespace decree::kv {
namespace {

// So many revisions make a part.
constexpr uint64_t kRevisions = 1 << 14;
// So much is merged at once, or one part: LevelDB does nothing else meanwhile but write its memory to disk.
constexpr uint64_t kMergedBytes = 64 << 20;

}  // namespace

StatusOr<RemovedParts> RemovedParts::Load(const Store& store) {
  RemovedParts removed;
  bool is_sound = true;
  store.TakeSnapshot()->Scan(RemovedKey(0), RemovedEnd(), [&](std::string_view key, std::string_view value) {
    ByteReader reader(value);
    // Version 0.1.0 counted changes first.
    reader.U64();
    reader.U64();
    removed.parts_[PartOfRemoved(key)] = {.bytes = reader.U64()};
    is_sound = reader.AtEnd();
    return is_sound;
  });
  if (!is_sound) return absl::DataLossError("the store's count of removed changes is malformed");
  return removed;
}

void RemovedParts::Add(Revision revision, uint64_t bytes) {
  const uint64_t number = revision.main / kRevisions;
  parts_[number].bytes += bytes;
  changed_.insert(number);
}

RemovedParts::Stretch RemovedParts::FindDue(const Store& store, uint64_t gain_bytes_min) {
  Stretch due;
  uint64_t due_bytes = 0;  // in the store
  uint64_t removed = 0;
  for (auto& [number, part] : parts_) {
    if (part.bytes < part.enough) continue;
    const Stretch own = {.first = number * kRevisions, .end = (number + 1) * kRevisions};
    const uint64_t bytes = store.SizeBytes(ChangeKey({.main = own.first}), ChangeKey({.main = own.end}));
    // LevelDB may have merged it by itself, and then there is nothing to win before much more is removed.
    part.enough = bytes == 0 ? part.bytes + kMergeGainBytesMin : bytes / 2;
    if (part.bytes < part.enough) continue;
    removed += std::min(part.bytes, bytes);
    const bool is_first = due.first == due.end;
    if (!is_first && (due.end != own.first || due_bytes + bytes > kMergedBytes)) continue;
    due = {.first = is_first ? own.first : due.first, .end = own.end};
    due_bytes += bytes;
  }
  return removed < gain_bytes_min ? Stretch() : due;
}

void RemovedParts::OnMerged(Stretch stretch) {
  for (uint64_t number = stretch.first / kRevisions; number < stretch.end / kRevisions; ++number) {
    parts_.erase(number);
    changed_.insert(number);
  }
}

void RemovedParts::Write(leveldb::WriteBatch& batch) {
  for (const uint64_t number : changed_) {
    const auto part = parts_.find(number);
    if (part == parts_.end()) {
      batch.Delete(RemovedKey(number));
      continue;
    }
    std::string bytes;
    PutU64(bytes, 0);
    PutU64(bytes, 0);
    PutU64(bytes, part->second.bytes);
    batch.Put(RemovedKey(number), bytes);
  }
  changed_.clear();
}

}  // namespace decree::kv
