#include "kv/operations/listing.h"

#include <algorithm>
#include <string>

#include "kv/keys/key_filter.h"

namespace decree::kv {

std::vector<Head> List(const v1::RangeOperation& range, Keys& keys, v1::CommandResult::Listing& listing) {
  std::vector<Head> heads;
  keys.VisitRange(RangeOf(range), [&](const std::string& key, const KeyCounters& counters) {
    if (range.with_total()) listing.set_total(listing.total() + 1);
    if (PassesFilters(range, counters)) heads.push_back({.key = key, .counters = counters});
    return !StopsAtLimit(range) || heads.size() <= range.limit();
  });
  const bool is_by_key = range.sort() == v1::RangeOperation::SORT_KEY;
  if (!is_by_key) std::ranges::stable_sort(heads, {}, [&](const Head& head) { return RankOf(range, head.counters); });
  if (range.reverse()) std::ranges::reverse(heads);
  if (const size_t limit = range.limit(); limit != 0 && heads.size() > limit) {
    listing.set_next(heads[is_by_key && range.reverse() ? limit - 1 : limit].key);
    heads.resize(limit);
  }
  listing.set_count(static_cast<uint32_t>(heads.size()));
  listing.set_keys_only(range.keys_only());
  if (range.count_only()) heads.clear();
  return heads;
}

}  // namespace decree::kv
