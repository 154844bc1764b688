#pragma once
// Keys that were set or deleted since some state, in order, so that a range can be read through them.

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "kv/keys/keys.h"

namespace decree::kv {

class ChangedHeads {
 public:
  // `counters`: nothing if the key was deleted.
  void Set(std::string_view key, const std::optional<KeyCounters>& counters) {
    heads_.insert_or_assign(std::string(key), counters);
  }
  // Null if the key was not changed.
  const std::optional<KeyCounters>* Find(std::string_view key) const {
    const auto found = heads_.find(key);
    return found == heads_.end() ? nullptr : &found->second;
  }

  // Visits the range as `before` has it, with these changes.
  template <typename Before>
  void VisitOver(Before& before, const KeyRange& range, const HeadVisitor& visit) const {
    auto next = heads_.lower_bound(range.first);
    bool goes_on = true;
    const auto visit_next = [&] {
      const auto& [key, counters] = *next++;
      goes_on = !counters.has_value() || visit(key, *counters);
    };
    before.VisitRange(range, [&](const std::string& key, const KeyCounters& counters) {
      bool is_changed = false;
      while (goes_on && next != heads_.end() && next->first <= key) {
        is_changed = next->first == key;
        visit_next();
      }
      if (goes_on && !is_changed) goes_on = visit(key, counters);
      return goes_on;
    });
    while (goes_on && next != heads_.end() && range.Contains(next->first)) visit_next();
  }

 private:
  std::map<std::string, std::optional<KeyCounters>, std::less<>> heads_;
};

}  // namespace decree::kv
