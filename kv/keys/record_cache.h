#pragma once
// Caches the current records of recently read keys, with their values.
//
// Records are kept as they are encoded in the store, because a decoded one takes twice the memory for a value of 256
// bytes.
//
// Thread-safe. Only the applying thread knows which record is current. Others read views, which may be old: what they
// offer is found by its revision alone, and never taken for the current one.

#include <cstddef>
#include <cstdint>
#include <list>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "kv/keys/key_record.h"
#include "kv/keys/sharded_set.h"

namespace decree::kv {

class RecordCache {
 public:
  // Holds records in about `bytes` of memory, and drops the least recently used.
  explicit RecordCache(size_t bytes) : bytes_max_(bytes) {}

  // ---- For the applying thread ----

  // Nothing if the record is not cached, or not known to be current; the store may have it.
  std::optional<KeyRecord> Find(std::string_view key);
  // Adds a key's current change, as `EncodeKeyChange` made it. It must be in the store.
  void Set(std::string change);
  // Call it when the key was changed or deleted.
  void Forget(std::string_view key);

  // ---- For any thread ----

  // Copies the value that this revision has given the key. False if it is not cached.
  bool ReadValueAt(std::string_view key, uint64_t revision, std::string& value);
  // Adds a change that was current in some view, unless the current one is here.
  void Offer(std::string change);
  size_t bytes() {
    const std::lock_guard lock(mutex_);
    return bytes_;
  }

 private:
  struct Entry {
    std::string change;
    uint64_t revision = 0;  // It changes a key at most once.
    uint16_t key_at = 0;
    uint16_t key_size = 0;
    bool is_current = false;

    std::string_view key() const { return std::string_view(change).substr(key_at, key_size); }
    std::string_view value() const { return std::string_view(change).substr(key_at + key_size); }
  };
  using Entries = std::list<Entry>;
  using Position = Entries::iterator;

  // Seeded by the process, so that nobody can choose keys that collide.
  struct Hash {
    using is_transparent = void;
    size_t operator()(std::string_view key) const;
    size_t operator()(Position position) const { return operator()(position->key()); }
  };
  struct Equal {
    using is_transparent = void;
    bool operator()(Position a, Position b) const { return a == b; }
    bool operator()(Position position, std::string_view key) const { return position->key() == key; }
    bool operator()(std::string_view key, Position position) const { return operator()(position, key); }
  };

  static size_t BytesOf(const Entry& entry);
  static Entry EntryOf(std::string change, bool is_current);
  // These need the lock.
  std::optional<Position> PositionOf(std::string_view key);
  void Add(Entry entry);
  void Remove(Position position);

  const size_t bytes_max_;
  std::mutex mutex_;
  size_t bytes_ = 0;
  Entries entries_;  // most recently used first
  ShardedSet<Position, Hash, Equal> positions_;
};

}  // namespace decree::kv
