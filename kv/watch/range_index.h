#pragma once
// Finds the items whose key range may contain a key.
//
// Each range is filed under a prefix that all its keys share. A lookup takes one hash probe per distinct prefix length,
// and is precise for single keys and prefixes, which are nearly all watches.
//
// Not thread-safe.

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>

#include "absl/container/btree_map.h"
#include "absl/container/flat_hash_map.h"
#include "absl/strings/string_view.h"
#include "kv/key_range.h"

namespace decree::kv {

template <typename Item>
class RangeIndex {
 public:
  // `id` must be unique. Items of one prefix are visited in the order of their ids.
  void Add(const KeyRange& range, uint64_t id, Item item) {
    const std::string prefix = SharedPrefixOf(range);
    ++lengths_[prefix.size()];
    items_[prefix].emplace(id, item);
  }

  void Remove(const KeyRange& range, uint64_t id) {
    const auto found = items_.find(SharedPrefixOf(range));
    if (--lengths_[found->first.size()] == 0) lengths_.erase(found->first.size());
    found->second.erase(id);
    if (found->second.empty()) items_.erase(found);
  }

  // Visits every item whose range contains the key, and possibly others. `visit` must not change the index.
  template <typename Visit>
  void VisitCandidates(const std::string& key, const Visit& visit) const {
    for (auto length = lengths_.begin(); length != lengths_.end() && length->first <= key.size(); ++length) {
      const auto found = items_.find(absl::string_view(key.data(), length->first));
      if (found == items_.end()) continue;
      for (const auto& [id, item] : found->second) visit(item);
    }
  }

 private:
  static std::string SharedPrefixOf(const KeyRange& range) {
    constexpr size_t kPrefixBytesMax = 128;
    const auto& [first, end] = range;
    size_t length = first.size();
    if (end != PrefixEnd(first))
      length = std::mismatch(first.begin(), first.end(), end.begin(), end.end()).first - first.begin();
    return first.substr(0, std::min(length, kPrefixBytesMax));
  }

  absl::flat_hash_map<std::string, absl::btree_map<uint64_t, Item>> items_;
  std::map<size_t, size_t> lengths_;  // the number of items for each prefix length
};

}  // namespace decree::kv
