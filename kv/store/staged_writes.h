#pragma once
// What was applied last, before it goes into the store; and the store as it will be then.
//
// LevelDB takes half the time for many records at once, in the order of their keys, than for a few at a time as they
// come: the way through its memory is then in the processor's cache. And of a record that changes again and again it
// gets the last version only. Nothing is risked by waiting, for the log has all of this (see store.h).
//
// The store gets whole slots only, so that it always holds the state after some slot.
//
// For the applying thread.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <memory_resource>
#include <optional>
#include <string>
#include <string_view>

#include "absl/container/flat_hash_map.h"

#include "kv/store/store.h"

namespace decree::kv {

class StagedWrites {
 public:
  // A record's value; nothing if it is removed.
  using Value = std::optional<std::string_view>;

  // `store` must outlive this object. What is staged when this object goes is lost, as in a crash.
  explicit StagedWrites(Store& store);

  void Put(std::string_view key, std::string_view value) { Stage(key, Keep(value)); }
  void Remove(std::string_view key) { Stage(key, std::nullopt); }
  // What is staged now ends with a whole slot. `mark`: see `Store::Mark`.
  void Seal(uint64_t mark) { mark_ = mark; }
  // Whether it is time to write.
  bool IsFull() const { return bytes_ >= bytes_max_; }
  // Hands all to the store. Nothing may have been staged since the last `Seal`.
  void WriteOut();

  // Like those of `Store`, but they see what is staged.
  std::optional<std::string> Get(std::string_view key) const;
  bool GetFromMemory(std::string_view key, std::optional<std::string>& value) const;
  // Visits what is staged of the keys in [first, end), in no order.
  void Visit(std::string_view first, std::string_view end,
             const std::function<void(std::string_view key, Value value)>& visit) const;

  // Without what is staged.
  const Store& store() const { return store_; }

 private:
  // A copy that lasts until the next `WriteOut`.
  std::string_view Keep(std::string_view bytes);
  void Stage(std::string_view key, Value value);

  Store& store_;
  const size_t bytes_max_;
  // The same memory time after time. A string for each record would take back most of what staging saves.
  const std::unique_ptr<char[]> buffer_;
  std::pmr::monotonic_buffer_resource arena_;
  absl::flat_hash_map<std::string_view, Value> records_;
  size_t bytes_ = 0;              // of all that was staged, even if it was replaced since
  std::optional<uint64_t> mark_;  // nothing in the midst of a slot
};

}  // namespace decree::kv
