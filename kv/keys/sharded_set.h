#pragma once
// A hash set of entries that are found by a client's key. A table that grows rehashes all its entries at once, which
// would stall the event loop for a second at ten million. This one has many small tables.

#include <cstddef>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/hash/hash.h"

namespace decree::kv {

template <typename Entry, typename Hash, typename Equal>
class ShardedSet {
 public:
  using Shard = absl::flat_hash_set<Entry, Hash, Equal>;

  explicit ShardedSet(const Hash& hash = {}, const Equal& equal = {}) : shards_(kShards, Shard(0, hash, equal)) {}

  // The table that has the key's entry, or would have it.
  Shard& ShardOf(std::string_view key) {
    // The extra value makes this hash independent of the table's own.
    return shards_[absl::HashOf(key, kShards) % kShards];
  }
  size_t size() const {
    size_t size = 0;
    for (const Shard& shard : shards_) size += shard.size();
    return size;
  }

 private:
  static constexpr size_t kShards = 256;

  std::vector<Shard> shards_;
};

}  // namespace decree::kv
