#pragma once
// What the store keeps of a key at one revision: its value and counters, or that it was deleted.
//
// The record of a change contains all of this, and the key. The key's head has only the counters, so that what LevelDB
// rewrites most often while merging files is small, however large the values are.

#include <cstdint>
#include <string>
#include <string_view>

#include "kv/keys/key_codec.h"
#include "paxos/base/status.h"

namespace decree::kv {

struct KeyCounters {
  uint64_t create_revision = 0;  // the revision that created the key
  Revision modified;             // the revision that made this record
  uint64_t version = 0;          // how often the key was set since it was created
  uint64_t lease = 0;            // the lease that the key is attached to, or 0
  uint32_t value_bytes = 0;      // the value's size; it tells most different values apart unread

  friend bool operator==(const KeyCounters&, const KeyCounters&) = default;
};

struct KeyRecord {
  KeyCounters counters;
  bool deleted = false;  // of the counters, only `modified` is then valid
  // The key's previous change, or 0 if this one created the key. A key's changes form a chain.
  Revision previous{};
  std::string value;

  friend bool operator==(const KeyRecord&, const KeyRecord&) = default;
};

// Whether a signpost leads to the key's change of this version. More of them make reads of old revisions cheaper, and
// puts dearer. A deletion always has one, because no head leads to it.
constexpr bool HasSignpost(uint64_t version) { return version % 8 == 0; }

// A record and its key.
struct KeyChange {
  std::string_view key;  // a view of the decoded bytes
  KeyRecord record;
};

std::string EncodeKeyCounters(const KeyCounters& counters);
std::string EncodeKeyChange(std::string_view key, const KeyRecord& record);
// kDataLoss if the bytes are malformed.
StatusOr<KeyCounters> DecodeKeyCounters(std::string_view bytes);
StatusOr<KeyChange> DecodeKeyChange(std::string_view bytes);
// The same for bytes from the store: if they are malformed or belong to another key, the process ends.
KeyCounters RequireKeyCounters(std::string_view bytes);
KeyRecord RequireChangeOf(std::string_view key, std::string_view bytes);
// Leaves the value out, which is all that follows the key.
KeyChange RequireAllButValue(std::string_view bytes);

}  // namespace decree::kv
