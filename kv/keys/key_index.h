#pragma once
// Keeps keys and their counters in memory, so that a put need not look them up in LevelDB. Lookups take time, and
// LevelDB also merges files again and again in which keys were looked up in vain.
//
// As long as all keys of the store fit, a key that is not here does not exist. When they no longer fit, the least
// recently used are dropped, and a missing key must be looked up.
//
// Entries stand one after the other in a ring of chunks, and a hash table has their offsets. The ring grows while it is
// more than half full, up to its limit. From then on the oldest chunk is reused: entries that are still needed are
// kept, the others dropped.
//
// Not thread-safe.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "kv/keys/key_record.h"
#include "kv/keys/sharded_set.h"

namespace decree::kv {

class KeyIndex {
 public:
  // At the least, for keys of a usual size.
  static constexpr size_t kEntryBytesPerHashByte = 4;

  // `bytes` is the size of all entries; an entry takes its key and about 20 bytes. The hash table takes another 5 to 10
  // bytes an entry.
  explicit KeyIndex(size_t bytes);
  KeyIndex(const KeyIndex&) = delete;
  KeyIndex& operator=(const KeyIndex&) = delete;

  // Adds a key that the store has, unless it is here. False, and nothing is added, if the index is full.
  bool Load(std::string_view key, const KeyCounters& counters);
  // Every key of the store has been loaded or set.
  void OnLoaded() { is_loaded_ = true; }

  struct Finding {
    bool is_known = false;                  // false if the store must be asked
    std::optional<KeyCounters> counters{};  // nothing if there is no such key
  };
  Finding Find(std::string_view key);
  // Sets the counters that the key has from now on; nothing if it was deleted.
  void Set(std::string_view key, const std::optional<KeyCounters>& counters);

  // Whether all keys are here, so that a missing one does not exist.
  bool is_whole() const { return is_loaded_ && !has_dropped_; }
  // Whether a key was left out for lack of capacity.
  bool has_dropped() const { return has_dropped_; }
  // The part of the arena that has been used.
  size_t bytes() const { return chunks_.size() * chunk_bytes_; }
  size_t size() const { return offsets_.size(); }

 private:
  using Offset = uint32_t;  // of an entry in the arena

  struct Hash {
    using is_transparent = void;
    const char* arena;
    size_t operator()(std::string_view key) const;
    size_t operator()(Offset offset) const;
  };
  struct Equal {
    using is_transparent = void;
    const char* arena;
    bool operator()(Offset a, Offset b) const { return a == b; }
    bool operator()(Offset offset, std::string_view key) const;
    bool operator()(std::string_view key, Offset offset) const { return operator()(offset, key); }
  };

  // A part of the arena, filled from its beginning.
  struct Chunk {
    uint32_t used = 0;  // bytes
    uint32_t dead = 0;  // bytes of dropped entries among them
  };

  Offset Begin(size_t chunk) const { return static_cast<Offset>(chunk * chunk_bytes_); }
  char* At(Offset offset) { return arena_.get() + offset; }
  void Add(std::string_view key, const KeyCounters& counters);
  void Remove(Offset offset);
  bool HasRoom(size_t bytes) const;
  bool CanGrow() const { return chunks_.size() < chunks_max_; }
  // Makes room for an entry in the current chunk, or in the next.
  void MakeRoom(size_t bytes);
  void TakeUpOldest();

  const size_t chunk_bytes_;
  const size_t chunks_max_;
  std::vector<Chunk> chunks_;
  const std::unique_ptr<char[]> arena_;
  ShardedSet<Offset, Hash, Equal> offsets_;
  size_t current_ = 0;  // the chunk being filled; the next one is the oldest
  size_t live_bytes_ = 0;
  bool is_loaded_ = false;
  bool has_dropped_ = false;
};

}  // namespace decree::kv
