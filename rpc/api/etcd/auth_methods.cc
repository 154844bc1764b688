// etcd's Auth service.

#include <algorithm>
#include <functional>
#include <utility>

#include "etcd/auth.pb.h"
#include "rpc/api/etcd/etcd_api.h"
#include "rpc/common/etcd_permissions.h"

namespace decree::rpc::etcd {
namespace {

using AuthChange = v1::ChangeAuthRequest;

AuthChange ChangeOf(AuthChange::Action action, const std::string& user, const std::string& role) {
  AuthChange change;
  change.set_action(action);
  change.set_user(user);
  change.set_role(role);
  return change;
}

// etcd's own errors for requests that Decree rejects as invalid.
std::optional<Failure> ValidateAuthChange(const AuthChange& change) {
  using Detail = v1::ErrorDetail;
  const AuthChange::Action action = change.action();
  if (action <= AuthChange::ACTION_DISABLE) return std::nullopt;
  if (action < AuthChange::ACTION_ADD_ROLE && change.user().empty())
    return action == AuthChange::ACTION_ADD_USER ? Invalid("user name is empty")
                                                 : ErrorFor(Detail::REASON_USER_NOT_FOUND);
  if (action == AuthChange::ACTION_ADD_ROLE && change.role().empty()) return Invalid("role name is empty");
  if (action > AuthChange::ACTION_ADD_ROLE && change.role().empty()) return ErrorFor(Detail::REASON_ROLE_NOT_FOUND);
  if (action < AuthChange::ACTION_GRANT_PERMISSION) return std::nullopt;
  if (!change.has_permission()) return Invalid("permission not given");
  const v1::Permission& keys = change.permission();
  const bool is_valid =
      !keys.key().empty() || (!keys.first().empty() && (keys.end().empty() || keys.first() < keys.end()));
  if (is_valid) return std::nullopt;
  return action == AuthChange::ACTION_GRANT_PERMISSION ? Invalid("invalid auth management")
                                                       : ErrorFor(Detail::REASON_PERMISSION_NOT_GRANTED);
}

template <typename Request>
void SendChange(EtcdApi& api, const CallPtr<Request, pb::HeaderResponse>& call, AuthChange change) {
  if (const std::optional<Failure> failure = ValidateAuthChange(change)) return call->Fail(*failure);
  api.auth.Serve(MakeSubCall<v1::ChangeAuthResponse>(
      call, std::move(change), [&api, call](const auto& changed) { api.Finish(*call, changed.header().revision()); }));
}

// For the actions that take only names.
template <AuthChange::Action kAction, typename Request>
void ServeChange(EtcdApi& api, const CallPtr<Request, pb::HeaderResponse>& call) {
  const Request& request = call->request();
  AuthChange change = ChangeOf(kAction, "", "");
  if constexpr (requires { request.user(); }) change.set_user(request.user());
  if constexpr (requires { request.role(); }) change.set_role(request.role());
  if constexpr (requires { request.name(); })
    kAction == AuthChange::ACTION_ADD_ROLE ? change.set_role(request.name()) : change.set_user(request.name());
  SendChange(api, call, std::move(change));
}

void ServeUserAdd(EtcdApi& api, const CallPtr<pb::AuthUserAddRequest, pb::HeaderResponse>& call) {
  AuthChange change = ChangeOf(AuthChange::ACTION_ADD_USER, call->request().name(), "");
  if (!call->request().options().no_password()) change.set_password(call->request().password());
  SendChange(api, call, std::move(change));
}

void ServeChangePassword(EtcdApi& api, const CallPtr<pb::AuthUserChangePasswordRequest, pb::HeaderResponse>& call) {
  AuthChange change = ChangeOf(AuthChange::ACTION_SET_PASSWORD, call->request().name(), "");
  change.set_password(call->request().password());
  SendChange(api, call, std::move(change));
}

void ServeGrantPermission(EtcdApi& api, const CallPtr<pb::AuthRoleGrantPermissionRequest, pb::HeaderResponse>& call) {
  AuthChange change = ChangeOf(AuthChange::ACTION_GRANT_PERMISSION, "", call->request().name());
  if (call->request().has_perm()) *change.mutable_permission() = FromEtcd(call->request().perm());
  SendChange(api, call, std::move(change));
}

void ServeRevokePermission(EtcdApi& api, const CallPtr<pb::AuthRoleRevokePermissionRequest, pb::HeaderResponse>& call) {
  AuthChange change = ChangeOf(AuthChange::ACTION_REVOKE_PERMISSION, "", call->request().role());
  *change.mutable_permission() = PermissionFor(call->request().key(), call->request().range_end());
  SendChange(api, call, std::move(change));
}

void ServeAuthenticate(EtcdApi& api, const CallPtr<pb::AuthenticateRequest, pb::AuthenticateResponse>& call) {
  v1::AuthenticateRequest request;
  request.set_user(call->request().name());
  request.set_password(call->request().password());
  api.auth.Serve(MakeSubCall<v1::AuthenticateResponse>(call, std::move(request), [&api, call](const auto& issued) {
    call->response().set_token(issued.token());
    api.Finish(*call, issued.header().revision());
  }));
}

// `fill` returns false if the caller's view of the users and roles lacks what it asks for.
template <typename Request, typename Response>
void ReadAuth(EtcdApi& api, const CallPtr<Request, Response>& call, v1::ErrorDetail::Reason if_missing,
              std::function<bool(const v1::GetAuthResponse&)> fill) {
  const auto on_response = [&api, call, if_missing, fill = std::move(fill)](const v1::GetAuthResponse& auth) {
    if (fill(auth)) return api.Finish(*call, auth.header().revision());
    call->Fail(auth.complete() ? ErrorFor(if_missing)
                               : api.kv.access().FindDenial(*call, NeedsRoot()).value_or(TimedOut()));
  };
  api.auth.Serve(MakeSubCall<v1::GetAuthResponse>(call, v1::GetAuthRequest(), on_response));
}

void ServeAuthStatus(EtcdApi& api, const CallPtr<pb::Ignored, pb::AuthStatusResponse>& call) {
  ReadAuth(api, call, {}, [&response = call->response()](const v1::GetAuthResponse& auth) {
    response.set_enabled(auth.enabled());
    response.set_authrevision(auth.revision() + 1);
    return true;
  });
}

void ServeUserGet(EtcdApi& api, const CallPtr<pb::AuthNameRequest, pb::AuthRolesResponse>& call) {
  ReadAuth(api, call, v1::ErrorDetail::REASON_USER_NOT_FOUND, [&own = *call](const v1::GetAuthResponse& auth) {
    const auto user = std::ranges::find(auth.users(), own.request().name(), &v1::User::name);
    if (user != auth.users().end()) *own.response().mutable_roles() = user->roles();
    return user != auth.users().end();
  });
}

void ServeRoleGet(EtcdApi& api, const CallPtr<pb::AuthRoleRequest, pb::AuthRoleGetResponse>& call) {
  ReadAuth(api, call, v1::ErrorDetail::REASON_ROLE_NOT_FOUND, [&own = *call](const v1::GetAuthResponse& auth) {
    const auto role = std::ranges::find(auth.roles(), own.request().role(), &v1::Role::name);
    if (role == auth.roles().end()) return false;
    if (role->name() == kv::kRootName) {
      pb::Permission& everything = *own.response().add_perm();
      everything.set_permtype(pb::Permission::READWRITE);
      everything.set_range_end(std::string(1, '\0'));
      return true;
    }
    for (const v1::Permission& permission : role->permissions()) *own.response().add_perm() = ToEtcd(permission);
    return true;
  });
}

void ServeUserList(EtcdApi& api, const CallPtr<pb::Ignored, pb::AuthUserListResponse>& call) {
  ReadAuth(api, call, {}, [&response = call->response()](const v1::GetAuthResponse& auth) {
    for (const v1::User& user : auth.users()) response.add_users(user.name());
    return auth.complete();
  });
}

void ServeRoleList(EtcdApi& api, const CallPtr<pb::Ignored, pb::AuthRolesResponse>& call) {
  ReadAuth(api, call, {}, [&response = call->response()](const v1::GetAuthResponse& auth) {
    for (const v1::Role& role : auth.roles()) response.add_roles(role.name());
    return auth.complete();
  });
}

Method AuthMethod(const char* name, const char* path, Access access = Access::kAdmin) {
  return EtcdMethod(StrCat("etcdserverpb.Auth/", name).c_str(), access, {StrCat("/v3/auth/", path)});
}

}  // namespace

void EtcdApi::OfferAuth() {
  Offer(AuthMethod("AuthEnable", "enable"), ServeChange<AuthChange::ACTION_ENABLE, pb::Ignored>);
  Offer(AuthMethod("AuthDisable", "disable"), ServeChange<AuthChange::ACTION_DISABLE, pb::Ignored>);
  Offer(AuthMethod("AuthStatus", "status", Access::kPublic), ServeAuthStatus);
  Offer(AuthMethod("Authenticate", "authenticate", Access::kPublic), ServeAuthenticate);
  Offer(AuthMethod("UserAdd", "user/add"), ServeUserAdd);
  Offer(AuthMethod("UserGet", "user/get", Access::kRead), ServeUserGet);
  Offer(AuthMethod("UserList", "user/list"), ServeUserList);
  Offer(AuthMethod("UserDelete", "user/delete"), ServeChange<AuthChange::ACTION_DELETE_USER, pb::AuthNameRequest>);
  Offer(AuthMethod("UserChangePassword", "user/changepw"), ServeChangePassword);
  Offer(AuthMethod("UserGrantRole", "user/grant"),
        ServeChange<AuthChange::ACTION_GRANT_ROLE, pb::AuthUserGrantRoleRequest>);
  Offer(AuthMethod("UserRevokeRole", "user/revoke"),
        ServeChange<AuthChange::ACTION_REVOKE_ROLE, pb::AuthUserRevokeRoleRequest>);
  Offer(AuthMethod("RoleAdd", "role/add"), ServeChange<AuthChange::ACTION_ADD_ROLE, pb::AuthNameRequest>);
  Offer(AuthMethod("RoleGet", "role/get", Access::kRead), ServeRoleGet);
  Offer(AuthMethod("RoleList", "role/list"), ServeRoleList);
  Offer(AuthMethod("RoleDelete", "role/delete"), ServeChange<AuthChange::ACTION_DELETE_ROLE, pb::AuthRoleRequest>);
  Offer(AuthMethod("RoleGrantPermission", "role/grant"), ServeGrantPermission);
  Offer(AuthMethod("RoleRevokePermission", "role/revoke"), ServeRevokePermission);
}

}  // namespace decree::rpc::etcd
