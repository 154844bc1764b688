#include "kv/keys/head_cursor.h"

#include <utility>

#include "kv/keys/key_codec.h"
#include "kv/store/counted_reads.h"

namespace decree::kv {
namespace {

// Passing this much takes some tens of milliseconds.
constexpr uint64_t kLitterBytes = 4 << 20;
// A key that is often written is in several tables.
constexpr uint64_t kCopiesMax = 16;

std::optional<Head> HeadAt(const Store::Cursor& cursor, const KeyRange& range) {
  if (!cursor.valid() || KindOf(cursor.key()) != Kind::kHead) return std::nullopt;
  const std::string_view key = KeyOfHead(cursor.key());
  if (!range.Contains(key)) return std::nullopt;
  return Head{.key = std::string(key), .counters = RequireKeyCounters(cursor.value())};
}

}  // namespace

void HeadsAhead::Read(const Store::Snapshot& snapshot, size_t keys_max) {
  const CountedReads counted(bytes_read);
  Store::Cursor cursor = snapshot.NewCursor();
  size_t bytes = 0;  // of the budget
  size_t found = 0;  // in the store
  for (cursor.Seek(HeadKey(range.first));; cursor.Next()) {
    std::optional<Head> head = HeadAt(cursor, range);
    is_complete = !head.has_value();
    if (is_complete) break;
    bytes += head->key.size() + head->counters.value_bytes;
    found += cursor.key().size() + cursor.value().size();
    heads.push_back(*std::move(head));
    if (heads.size() > keys_max || (heads.size() > 1 && bytes > kBudgetBytes)) break;
  }
  if (bytes_read > kLitterBytes + kCopiesMax * found) {
    littered = {.first = range.first, .end = HeadAt(cursor, KeyRange()).value_or(Head()).key};
  }
}

std::optional<Head> HeadCursor::Next() {
  if (taken_ < ahead_.heads.size()) return ahead_.heads[taken_++];
  if (ahead_.is_complete) return std::nullopt;
  if (cursor_.has_value()) {
    cursor_->Next();
  } else {
    snapshot_ = store_.TakeSnapshot();
    cursor_ = snapshot_->NewCursor();
    cursor_->Seek(HeadKey(ahead_.heads.empty() ? ahead_.range.first : ahead_.heads.back().key + '\0'));
  }
  return HeadAt(*cursor_, ahead_.range);
}

}  // namespace decree::kv
