#pragma once
// The current records of keys, as of the last batch applied, from memory if possible and otherwise from the store.
//
// Not thread-safe.

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "kv/keys/key_index.h"
#include "kv/keys/key_record.h"
#include "kv/keys/record_cache.h"
#include "kv/store/staged_writes.h"

namespace decree::kv {

struct MemoryOptions {
  size_t key_index_bytes = 48 << 20;
  size_t record_cache_bytes = 40 << 20;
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
  // For views to share.
  const std::shared_ptr<RecordCache>& cache() const { return cache_; }

 private:
  // Keeps the change in memory that gave the key these counters.
  KeyRecord Keep(std::string_view key, const KeyCounters& counters, std::string change);

  const StagedWrites& store_;
  KeyIndex index_;
  const std::shared_ptr<RecordCache> cache_;
};

}  // namespace decree::kv
