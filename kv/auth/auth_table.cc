#include "kv/auth/auth_table.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

namespace decree::kv {

KeyRange RangeOfKey(const std::string& key) { return {.first = key, .end = key + '\0'}; }

bool HasRootRole(const v1::StoredUser& user) {
  return std::find(user.roles().begin(), user.roles().end(), kRootName) != user.roles().end();
}

AuthTable::AuthTable(v1::AuthState state) : state_(std::move(state)) {
  for (const v1::StoredUser& user : state_.users()) users_[user.name()] = &user;
  for (const v1::Role& role : state_.roles())
    roles_[role.name()] = {IntervalsOf(role, Right::kRead), IntervalsOf(role, Right::kWrite)};
}

StatusOr<AuthTablePtr> AuthTable::Decode(const std::string& bytes) {
  v1::AuthState state;
  if (!state.ParseFromString(bytes)) return absl::DataLossError("the record of users and roles is malformed");
  return std::make_shared<const AuthTable>(std::move(state));
}

AuthTable::Intervals AuthTable::IntervalsOf(const v1::Role& role, Right right) {
  std::vector<KeyRange> ranges;
  for (const v1::Permission& permission : role.permissions()) {
    if (!(right == Right::kRead ? permission.read() : permission.write())) continue;
    ranges.push_back(permission.key().empty() ? KeyRange{permission.first(), permission.end()}
                                              : RangeOfKey(permission.key()));
  }
  std::ranges::sort(ranges, {}, &KeyRange::first);
  Intervals merged;
  for (const KeyRange& range : ranges) {
    std::string* const end = merged.empty() ? nullptr : &merged.rbegin()->second;
    if (end != nullptr && end->empty()) break;
    if (end == nullptr || *end < range.first) {
      merged.emplace_hint(merged.end(), range.first, range.end);
    } else if (range.end.empty() || *end < range.end) {
      *end = range.end;
    }
  }
  return merged;
}

const v1::StoredUser* AuthTable::FindUser(const std::string& name) const {
  const auto found = users_.find(name);
  return found == users_.end() ? nullptr : found->second;
}

bool AuthTable::Covers(const v1::StoredUser& user, Right right, const KeyRange& range) const {
  static const std::string lowest_key(1, '\0');
  // The first key that no interval has covered so far.
  const std::string* next = range.first.empty() ? &lowest_key : &range.first;
  for (const std::string* before = nullptr; next != before;) {
    before = next;
    for (const std::string& name : user.roles()) {
      const auto role = roles_.find(name);
      if (role == roles_.end()) continue;
      const Intervals& intervals = role->second.at(static_cast<size_t>(right));
      const auto later = intervals.upper_bound(*next);
      if (later == intervals.begin()) continue;
      const std::string& end = std::prev(later)->second;
      if (end.empty()) return true;
      if (end <= *next) continue;
      if (!range.end.empty() && range.end <= end) return true;
      next = &end;
    }
  }
  return false;
}

}  // namespace decree::kv
