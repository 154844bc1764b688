#pragma once
// The users and roles as of one slot, indexed for permission checks.
//
// Immutable, so any thread may read it. A change makes a new table (auth_changes.h).

#include <array>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "absl/container/flat_hash_map.h"
#include "decree/v1/log.pb.h"
#include "kv/key_range.h"
#include "paxos/base/status.h"

namespace decree::kv {

// The name of the user that must exist, and of the role that allows everything.
inline constexpr char kRootName[] = "root";

enum class Right { kRead, kWrite };

KeyRange RangeOfKey(const std::string& key);
bool HasRootRole(const v1::StoredUser& user);

class AuthTable {
 public:
  explicit AuthTable(v1::AuthState state);
  AuthTable(const AuthTable&) = delete;
  AuthTable& operator=(const AuthTable&) = delete;
  // Empty bytes give the table of a new cluster. kDataLoss if they are malformed.
  static StatusOr<std::shared_ptr<const AuthTable>> Decode(const std::string& bytes);

  const v1::AuthState& state() const { return state_; }
  bool is_enabled() const { return state_.enabled(); }
  // Null if there is no such user.
  const v1::StoredUser* FindUser(const std::string& name) const;
  // Whether the permissions of the user's roles together cover the whole range.
  bool Covers(const v1::StoredUser& user, Right right, const KeyRange& range) const;

 private:
  // The end of each interval by its first key. Intervals neither overlap nor touch, and an empty end is open.
  using Intervals = std::map<std::string, std::string>;

  static Intervals IntervalsOf(const v1::Role& role, Right right);

  const v1::AuthState state_;
  absl::flat_hash_map<std::string, const v1::StoredUser*> users_;
  absl::flat_hash_map<std::string, std::array<Intervals, 2>> roles_;  // by name and `Right`
};

using AuthTablePtr = std::shared_ptr<const AuthTable>;

}  // namespace decree::kv
