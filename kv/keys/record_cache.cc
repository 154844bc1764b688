#include "kv/keys/record_cache.h"

#include <iterator>
#include <utility>

#include "absl/hash/hash.h"

namespace decree::kv {
namespace {

// The memory that an entry takes beside the bytes of its change: a list node, its part of the hash table, and the
// allocator's overhead.
constexpr size_t kEntryOverheadBytes = 96;

}  // namespace

size_t RecordCache::Hash::operator()(std::string_view key) const { return absl::HashOf(key); }

size_t RecordCache::BytesOf(const Entry& entry) { return kEntryOverheadBytes + entry.change.size(); }

RecordCache::Entry RecordCache::EntryOf(std::string change, bool is_current) {
  const auto [key, record] = RequireAllButValue(change);
  const auto key_at = static_cast<uint16_t>(key.data() - change.data());
  return {.change = std::move(change),
          .revision = record.counters.modified.main,
          .key_at = key_at,
          .key_size = static_cast<uint16_t>(key.size()),
          .is_current = is_current};
}

std::optional<KeyRecord> RecordCache::Find(std::string_view key) {
  const std::lock_guard lock(mutex_);
  const auto found = PositionOf(key);
  if (!found.has_value() || !(*found)->is_current) return std::nullopt;
  entries_.splice(entries_.begin(), entries_, *found);
  return RequireChangeOf(key, (*found)->change);
}

void RecordCache::Set(std::string change) {
  const std::lock_guard lock(mutex_);
  Add(EntryOf(std::move(change), /*is_current=*/true));
}

void RecordCache::Forget(std::string_view key) {
  const std::lock_guard lock(mutex_);
  if (const auto found = PositionOf(key); found.has_value()) Remove(*found);
}

bool RecordCache::ReadValueAt(std::string_view key, uint64_t revision, std::string& value) {
  const std::lock_guard lock(mutex_);
  const auto found = PositionOf(key);
  if (!found.has_value() || (*found)->revision != revision) return false;
  entries_.splice(entries_.begin(), entries_, *found);
  value = (*found)->value();
  return true;
}

void RecordCache::Offer(std::string change) {
  Entry entry = EntryOf(std::move(change), /*is_current=*/false);
  const std::lock_guard lock(mutex_);
  const auto found = PositionOf(entry.key());
  if (!found.has_value() || !(*found)->is_current) Add(std::move(entry));
}

std::optional<RecordCache::Position> RecordCache::PositionOf(std::string_view key) {
  const auto& shard = positions_.ShardOf(key);
  const auto found = shard.find(key);
  return found == shard.end() ? std::nullopt : std::optional(*found);
}

void RecordCache::Add(Entry entry) {
  if (const auto found = PositionOf(entry.key()); found.has_value()) Remove(*found);
  bytes_ += BytesOf(entry);
  entries_.push_front(std::move(entry));
  positions_.ShardOf(entries_.front().key()).insert(entries_.begin());
  while (bytes_ > bytes_max_) Remove(std::prev(entries_.end()));
}

void RecordCache::Remove(Position position) {
  positions_.ShardOf(position->key()).erase(position);
  bytes_ -= BytesOf(*position);
  entries_.erase(position);
}

}  // namespace decree::kv
