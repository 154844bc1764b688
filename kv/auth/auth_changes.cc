#include "kv/auth/auth_changes.h"

#include <algorithm>
#include <string>
#include <tuple>
#include <utility>

#include "absl/strings/ascii.h"
#include "kv/auth/auth_table.h"

namespace decree::kv {
namespace {

using AuthChange = v1::ChangeAuthRequest;
using AuthRefusal = v1::CommandResult::Refusal;

Status CheckAuthName(const char* kind, const std::string& name) {
  if (!name.empty() && name.size() <= kAuthNameBytesMax && std::ranges::none_of(name, absl::ascii_iscntrl))
    return OkStatus();
  return absl::InvalidArgumentError(
      StrCat("the ", kind, " name must have 1 to ", kAuthNameBytesMax, " bytes, without control characters"));
}

Status CheckPermission(const v1::Permission& permission) {
  const bool has_range = !permission.first().empty() || !permission.end().empty();
  if (has_range == !permission.key().empty())
    return absl::InvalidArgumentError("a permission needs either a key or a range");
  if (has_range &&
      (permission.first().empty() || (!permission.end().empty() && permission.end() <= permission.first())))
    return absl::InvalidArgumentError("a permission's range needs a first key, and an end that is empty or above it");
  for (const std::string* bound : {&permission.key(), &permission.first(), &permission.end()}) {
    if (!bound->empty()) RETURN_IF_ERROR(CheckKey(*bound));
  }
  return OkStatus();
}

// The keys by which the lists of `AuthState` are sorted.
const std::string& SortKeyOf(const std::string& name) { return name; }
const std::string& SortKeyOf(const v1::StoredUser& user) { return user.name(); }
const std::string& SortKeyOf(const v1::Role& role) { return role.name(); }
auto SortKeyOf(const v1::Permission& permission) {
  return std::tie(permission.key().empty() ? permission.first() : permission.key(), permission.first(),
                  permission.end());
}

// A view of a sorted repeated field.
template <typename Item>
class SortedList {
 public:
  explicit SortedList(google::protobuf::RepeatedPtrField<Item>* items) : items_(*items) {}

  template <typename Like>
  Item* Find(const Like& like) {
    const auto at = LowerBound(like);
    return at != items_.end() && SortKeyOf(*at) == SortKeyOf(like) ? &*at : nullptr;
  }

  // Replaces an item with the same key.
  void Set(Item item) {
    Erase(item);
    const auto position = LowerBound(item) - items_.begin();
    *items_.Add() = std::move(item);
    std::rotate(items_.pointer_begin() + position, items_.pointer_end() - 1, items_.pointer_end());
  }

  template <typename Like>
  bool Erase(const Like& like) {
    if (Find(like) == nullptr) return false;
    items_.erase(LowerBound(like));
    return true;
  }

 private:
  template <typename Like>
  auto LowerBound(const Like& like) {
    return std::partition_point(items_.begin(), items_.end(),
                                [&](const Item& item) { return SortKeyOf(item) < SortKeyOf(like); });
  }

  google::protobuf::RepeatedPtrField<Item>& items_;
};

AuthRefusal Unless(bool is_fine, AuthRefusal refusal) { return is_fine ? v1::CommandResult::REFUSAL_NONE : refusal; }

AuthRefusal ChangeSwitch(const v1::AuthOperation& operation, v1::AuthState& state) {
  const AuthChange::Action action = operation.change().action();
  if (action == AuthChange::ACTION_ENABLE) {
    const v1::StoredUser* const root = SortedList(state.mutable_users()).Find(std::string(kRootName));
    if (root == nullptr) return v1::CommandResult::REFUSAL_NO_ROOT_USER;
    if (!HasRootRole(*root)) return v1::CommandResult::REFUSAL_NO_ROOT_ROLE;
  }
  if (action != AuthChange::ACTION_UNSPECIFIED) state.set_enabled(action == AuthChange::ACTION_ENABLE);
  if (state.token_key().empty()) state.set_token_key(operation.token_key());
  if (!state.enabled()) state.clear_token_key();
  return v1::CommandResult::REFUSAL_NONE;
}

AuthRefusal ChangeUser(const v1::AuthOperation& operation, v1::AuthState& state) {
  const AuthChange& change = operation.change();
  SortedList users(state.mutable_users());
  if (change.action() == AuthChange::ACTION_ADD_USER) {
    if (users.Find(change.user()) != nullptr) return v1::CommandResult::REFUSAL_USER_EXISTS;
    v1::StoredUser added;
    added.set_name(change.user());
    added.set_id(state.revision());
    users.Set(std::move(added));
  }
  v1::StoredUser* const user = users.Find(change.user());
  if (user == nullptr) return v1::CommandResult::REFUSAL_USER_NOT_FOUND;
  const bool is_protected = state.enabled() && change.user() == kRootName;
  switch (change.action()) {
    case AuthChange::ACTION_DELETE_USER:
      return Unless(!is_protected && users.Erase(change.user()), v1::CommandResult::REFUSAL_ROOT_PROTECTED);
    case AuthChange::ACTION_GRANT_ROLE:
      SortedList(user->mutable_roles()).Set(change.role());
      return Unless(change.role() == kRootName || SortedList(state.mutable_roles()).Find(change.role()) != nullptr,
                    v1::CommandResult::REFUSAL_ROLE_NOT_FOUND);
    case AuthChange::ACTION_REVOKE_ROLE:
      if (is_protected && change.role() == kRootName) return v1::CommandResult::REFUSAL_ROOT_PROTECTED;
      return Unless(SortedList(user->mutable_roles()).Erase(change.role()),
                    v1::CommandResult::REFUSAL_ROLE_NOT_GRANTED);
    default:
      user->set_password_hash(operation.password_hash());
      user->set_generation(state.revision());
      return v1::CommandResult::REFUSAL_NONE;
  }
}

// The state must hold no field that this version does not know.
v1::Permission KnownFieldsOf(const v1::Permission& permission) {
  v1::Permission known = permission;
  known.DiscardUnknownFields();
  return known;
}

AuthRefusal ChangeRole(const AuthChange& change, v1::AuthState& state) {
  SortedList roles(state.mutable_roles());
  v1::Role* const role = roles.Find(change.role());
  if (change.action() == AuthChange::ACTION_ADD_ROLE) {
    v1::Role added;
    added.set_name(change.role());
    if (role == nullptr) roles.Set(std::move(added));
    return Unless(role == nullptr, v1::CommandResult::REFUSAL_ROLE_EXISTS);
  }
  const bool deletes = change.action() == AuthChange::ACTION_DELETE_ROLE;
  if (deletes && state.enabled() && change.role() == kRootName) return v1::CommandResult::REFUSAL_ROOT_PROTECTED;
  if (role == nullptr) return v1::CommandResult::REFUSAL_ROLE_NOT_FOUND;
  SortedList permissions(role->mutable_permissions());
  if (change.action() == AuthChange::ACTION_REVOKE_PERMISSION)
    return Unless(permissions.Erase(change.permission()), v1::CommandResult::REFUSAL_PERMISSION_NOT_GRANTED);
  if (deletes) {
    roles.Erase(change.role());
    for (v1::StoredUser& user : *state.mutable_users()) SortedList(user.mutable_roles()).Erase(change.role());
  } else {
    permissions.Set(KnownFieldsOf(change.permission()));
  }
  return v1::CommandResult::REFUSAL_NONE;
}

}  // namespace

Status CheckAuthOperation(const v1::AuthOperation& operation) {
  const AuthChange& change = operation.change();
  if (change.has_password()) return absl::InvalidArgumentError("the log takes only the hash of a password");
  switch (change.action()) {
    case AuthChange::ACTION_UNSPECIFIED:
    case AuthChange::ACTION_ENABLE:
      if (operation.token_key().size() == kTokenKeyBytes) return OkStatus();
      break;
    case AuthChange::ACTION_DISABLE:
      return OkStatus();
    case AuthChange::ACTION_GRANT_ROLE:
    case AuthChange::ACTION_REVOKE_ROLE:
      RETURN_IF_ERROR(CheckAuthName("role", change.role()));
      [[fallthrough]];
    case AuthChange::ACTION_ADD_USER:
    case AuthChange::ACTION_DELETE_USER:
    case AuthChange::ACTION_SET_PASSWORD:
      return CheckAuthName("user", change.user());
    case AuthChange::ACTION_GRANT_PERMISSION:
      if (!change.permission().read() && !change.permission().write())
        return absl::InvalidArgumentError("a permission must allow reading, writing or both");
      [[fallthrough]];
    case AuthChange::ACTION_REVOKE_PERMISSION:
      RETURN_IF_ERROR(CheckPermission(change.permission()));
      [[fallthrough]];
    case AuthChange::ACTION_ADD_ROLE:
    case AuthChange::ACTION_DELETE_ROLE:
      return CheckAuthName("role", change.role());
    default:
      break;
  }
  return absl::InvalidArgumentError("the request has no action that this version knows");
}

AuthRefusal ChangeAuth(const v1::AuthOperation& operation, v1::AuthState& state) {
  state.set_revision(state.revision() + 1);
  const AuthChange::Action action = operation.change().action();
  // A full table must not prevent enabling or disabling authentication.
  if (action <= AuthChange::ACTION_DISABLE) return ChangeSwitch(operation, state);
  const size_t bytes_before = state.ByteSizeLong();
  const AuthRefusal refusal =
      action < AuthChange::ACTION_ADD_ROLE ? ChangeUser(operation, state) : ChangeRole(operation.change(), state);
  if (refusal != v1::CommandResult::REFUSAL_NONE) return refusal;
  return Unless(state.ByteSizeLong() <= std::max(kAuthStateBytesMax, bytes_before),
                v1::CommandResult::REFUSAL_AUTH_FULL);
}

}  // namespace decree::kv
