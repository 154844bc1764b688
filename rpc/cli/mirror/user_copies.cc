#include "rpc/cli/mirror/user_copies.h"

#include <algorithm>
#include <map>

#include "absl/strings/str_join.h"
#include "rpc/cli/line_format.h"
#include "rpc/common/etcd_permissions.h"

namespace decree::rpc::cli {
namespace {

std::string KeysOf(v1::Permission permission) {
  permission.clear_read();
  permission.clear_write();
  return permission.SerializeAsString();
}

class UserCopier {
 public:
  UserCopier(EtcdSource& etcd, Client& client, MirrorTarget& target, const Output& output, v1::GetAuthResponse present)
      : etcd_(etcd), client_(client), target_(target), output_(output), present_(std::move(present)) {}

  Status CopyRole(const std::string& name) {
    etcdserverpb::AuthRoleRequest get;
    get.set_role(name);
    ASSIGN_OR_RETURN(const auto original, etcd_.Call<etcdserverpb::AuthRoleGetResponse>("Auth/RoleGet", get));
    const auto found = std::ranges::find(present_.roles(), name, &v1::Role::name);
    if (found == present_.roles().end()) RETURN_IF_ERROR(Change(Request::ACTION_ADD_ROLE, "", name));
    if (name == "root") return OkStatus();
    // etcd may hold several grants for the same keys.
    std::map<std::string, v1::Permission> wanted;
    for (const etcdserverpb::Permission& permission : original.perm())
      wanted[KeysOf(FromEtcd(permission))].MergeFrom(FromEtcd(permission));
    for (const v1::Permission& held :
         (found == present_.roles().end() ? v1::Role::default_instance() : *found).permissions()) {
      const auto same = wanted.find(KeysOf(held));
      if (same == wanted.end()) {
        RETURN_IF_ERROR(Change(Request::ACTION_REVOKE_PERMISSION, "", name, &held));
      } else if (same->second.read() == held.read() && same->second.write() == held.write()) {
        wanted.erase(same);
      }
    }
    for (const auto& [keys, permission] : wanted)
      RETURN_IF_ERROR(Change(Request::ACTION_GRANT_PERMISSION, "", name, &permission));
    return OkStatus();
  }

  Status CopyUser(const std::string& name) {
    etcdserverpb::AuthNameRequest get;
    get.set_name(name);
    ASSIGN_OR_RETURN(const auto original, etcd_.Call<etcdserverpb::AuthRolesResponse>("Auth/UserGet", get));
    const auto found = std::ranges::find(present_.users(), name, &v1::User::name);
    const v1::User& copy = found == present_.users().end() ? v1::User::default_instance() : *found;
    if (copy.name().empty()) RETURN_IF_ERROR(Change(Request::ACTION_ADD_USER, name, ""));
    if (!copy.has_password()) without_password_.push_back(Escape(name));
    for (const std::string& role : copy.roles()) {
      const bool is_needed = role == "root" && (name == "root" || name == present_.caller());
      if (!is_needed && std::ranges::count(original.roles(), role) == 0)
        RETURN_IF_ERROR(Change(Request::ACTION_REVOKE_ROLE, name, role));
    }
    for (const std::string& role : original.roles()) {
      if (std::ranges::count(copy.roles(), role) == 0) RETURN_IF_ERROR(Change(Request::ACTION_GRANT_ROLE, name, role));
    }
    return OkStatus();
  }

  void WarnOfWhatIsLeft(const etcdserverpb::AuthUserListResponse& originals) const {
    if (originals.users().empty()) return;
    std::vector<std::string> others;
    for (const v1::User& user : present_.users()) {
      if (std::ranges::count(originals.users(), user.name()) == 0) others.push_back(Escape(user.name()));
    }
    if (!others.empty()) Warn(output_, "these users exist in Decree, but not in etcd: " + absl::StrJoin(others, ", "));
    if (!without_password_.empty()) {
      Warn(output_, "passwords cannot be copied; unless they use certificates, run `decree user passwd` for: " +
                        absl::StrJoin(without_password_, ", "));
    }
    if (!present_.enabled())
      Warn(output_, "etcd has users, but authentication is off in Decree; see `decree auth enable`");
  }

 private:
  using Request = v1::ChangeAuthRequest;

  Status Change(Request::Action action, const std::string& user, const std::string& role,
                const v1::Permission* permission = nullptr) {
    Request request;
    request.set_action(action);
    request.set_user(user);
    request.set_role(role);
    if (permission != nullptr) *request.mutable_permission() = *permission;
    ASSIGN_OR_RETURN(const std::optional<v1::Guard> guard, target_.Fence());
    if (guard.has_value()) *request.mutable_guard() = *guard;
    const CallStatus status = client_.ChangeAuth(request).status();
    if (status.detail().reason() == v1::ErrorDetail::REASON_GUARD) return status;
    if (status.ok() || status.is_transient() || status.may_have_happened()) return status;
    Warn(output_, StrCat(user.empty() ? "role " + Escape(role) : "user " + Escape(user),
                         " is not copied whole: ", status.message()));
    return OkStatus();
  }

  EtcdSource& etcd_;
  Client& client_;
  MirrorTarget& target_;
  const Output& output_;
  const v1::GetAuthResponse present_;
  std::vector<std::string> without_password_;
};

}  // namespace

Status CopyUsersAndRoles(EtcdSource& etcd, Client& client, MirrorTarget& target, const Output& output) {
  const auto roles = etcd.Call<etcdserverpb::AuthRolesResponse>("Auth/RoleList", etcdserverpb::Ignored());
  if (absl::IsPermissionDenied(roles.status())) {
    Warn(output, "users and roles are not copied, because --etcd-user lacks the role root");
    return OkStatus();
  }
  RETURN_IF_ERROR(roles.status());
  ASSIGN_OR_RETURN(const auto users,
                   etcd.Call<etcdserverpb::AuthUserListResponse>("Auth/UserList", etcdserverpb::Ignored()));
  ASSIGN_OR_RETURN(v1::GetAuthResponse present, client.GetAuth());
  UserCopier copier(etcd, client, target, output, std::move(present));
  for (const std::string& role : roles->roles()) RETURN_IF_ERROR(copier.CopyRole(role));
  for (const std::string& user : users.users()) RETURN_IF_ERROR(copier.CopyUser(user));
  copier.WarnOfWhatIsLeft(users);
  return OkStatus();
}

}  // namespace decree::rpc::cli
