#pragma once
// Some of the store's keys and their counters, on their way into the key index.

#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "kv/keys/key_record.h"
#include "kv/store/store.h"

namespace decree::kv {

struct HeadPage {
  // Reads up to `keys_max` keys from `first` on, in order. It may wait for the disk.
  static HeadPage Read(const Store::Snapshot& snapshot, const std::string& first, size_t keys_max);

  std::vector<std::pair<std::string, KeyCounters>> heads;
  std::optional<std::string> next;  // the first key that did not fit; nothing after the last page
};

}  // namespace decree::kv
