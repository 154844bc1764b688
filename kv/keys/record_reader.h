#pragma once
// Finds a key's records in the store: the head names the newest change, and the change has the value.
//
// `Source` is `StagedWrites`, a `Store` or a `Store::Snapshot`. If a head names a missing change, the process ends.

#include <optional>
#include <string>
#include <string_view>

#include <glog/logging.h>

#include "kv/keys/key_codec.h"
#include "kv/keys/key_record.h"

namespace decree::kv {

// The counters of the key's current record; nothing if there is no such key.
template <typename Source>
std::optional<KeyCounters> ReadCounters(const Source& source, std::string_view key) {
  const std::optional<std::string> bytes = source.Get(HeadKey(key));
  if (!bytes.has_value()) return std::nullopt;
  return RequireKeyCounters(*bytes);
}

// The change that this revision made, as stored.
template <typename Source>
std::string ReadChangeBytes(const Source& source, Revision revision) {
  std::optional<std::string> bytes = source.Get(ChangeKey(revision));
  CHECK(bytes.has_value()) << "the store has lost revision " << revision.main;
  return *std::move(bytes);
}

// The change that this revision made, which must be one of `key`.
template <typename Source>
KeyRecord ReadChange(const Source& source, std::string_view key, Revision revision) {
  return RequireChangeOf(key, ReadChangeBytes(source, revision));
}

}  // namespace decree::kv
