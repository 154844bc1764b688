#pragma once
// The current records of keys, as of the last batch applied, from memory if possible and otherwise from the store.
//
// Not thread-safe.

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/container/flat_hash_set.h"

#include "kv/keys/head_page.h"
#include "kv/keys/key_index.h"
#include "kv/keys/key_record.h"
#include "kv/keys/record_cache.h"
#include "kv/store/staged_writes.h"

namespace decree::kv {

struct MemoryOptions {
  size_t key_index_bytes = 48 << 20;
  size_t record_cache_bytes = 40 << 20;
  // The index loads this many pages of keys when the store is opened. `BeginLoad` brings the rest.
  size_t index_pages_at_open = 32;
  size_t index_page_keys = 4096;
};

class NewestRecords {
 public:
  // `store` must outlive this object, and have nothing staged yet.
  NewestRecords(const StagedWrites& store, const MemoryOptions& options);

  // Nothing if there is no such key.
  std::optional<KeyCounters> CountersOf(std::string_view key);
  // The key's current record, whose counters the caller already knows.
  KeyRecord RecordWith(std::string_view key, const KeyCounters& counters);
  // Nothing if there is no such key.
  std::optional<KeyRecord> RecordOf(std::string_view key);
  // The same without waiting for the disk: false if that would be necessary.
  bool RecordFromMemory(std::string_view key, std::optional<KeyRecord>& record);
  bool CountersFromMemory(std::string_view key, std::optional<KeyCounters>& counters);
  // Notes the counters that the store now has for the key; nothing if it was deleted. The value is not kept in memory
  // until it is read: most values are written more often than they are read at this node, and LevelDB still has them in
  // memory anyway.
  void Set(std::string_view key, const std::optional<KeyCounters>& counters);
  // The memory that the index and the cache take at present.
  size_t bytes() const { return index_.bytes() + index_.bytes() / KeyIndex::kEntryBytesPerHashByte + cache_->bytes(); }
  // For views to share.
  const std::shared_ptr<RecordCache>& cache() const { return cache_; }

  // Whether the store has keys that the index has yet to load, and has capacity for.
  bool is_loading() const { return load_from_.has_value() && !index_.has_dropped(); }
  // Returns work for any thread, which reads the next page of keys. `snapshot` must have every change so far. Requires
  // `is_loading`, and `FinishLoad` after the previous work.
  std::function<void()> BeginLoad(std::shared_ptr<const Store::Snapshot> snapshot);
  // Adds that page to the index. Does nothing without a `BeginLoad`.
  void FinishLoad();

 private:
  // Keeps the change in memory that gave the key these counters.
  KeyRecord Keep(std::string_view key, const KeyCounters& counters, std::string change);

  const StagedWrites& store_;
  KeyIndex index_;
  const std::shared_ptr<RecordCache> cache_;
  const size_t page_keys_;
  std::optional<std::string> load_from_ = "";
  std::shared_ptr<HeadPage> loading_;
  // Since the snapshot of `loading_`. Keys that were set since then are in the index, which prefers its own entries.
  absl::flat_hash_set<std::string> deleted_;
};

}  // namespace decree::kv
