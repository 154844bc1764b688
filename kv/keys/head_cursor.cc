#include "kv/keys/head_cursor.h"

#include <utility>

#include "kv/keys/key_codec.h"

namespace decree::kv {
namespace {

std::optional<Head> HeadAt(const Store::Cursor& cursor, const KeyRange& range) {
  if (!cursor.valid() || KindOf(cursor.key()) != Kind::kHead) return std::nullopt;
  const std::string_view key = KeyOfHead(cursor.key());
  if (!range.Contains(key)) return std::nullopt;
  return Head{.key = std::string(key), .counters = RequireKeyCounters(cursor.value())};
}

}  // namespace

void HeadsAhead::Read(const Store::Snapshot& snapshot, size_t keys_max) {
  Store::Cursor cursor = snapshot.NewCursor();
  cursor.Seek(HeadKey(range.first));
  for (size_t bytes = 0; std::optional<Head> head = HeadAt(cursor, range); cursor.Next()) {
    bytes += head->key.size() + head->counters.value_bytes;
    heads.push_back(*std::move(head));
    if (heads.size() > keys_max || (heads.size() > 1 && bytes > kBudgetBytes)) return;
  }
  is_complete = true;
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
