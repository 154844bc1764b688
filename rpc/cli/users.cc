#include "rpc/cli/users.h"

#include <algorithm>
#include <iostream>

#include "absl/strings/str_join.h"
#include "kv/key_range.h"
#include "rpc/cli/json_output.h"
#include "rpc/cli/line_format.h"
#include "rpc/client/errors.h"
#include "rpc/common/options/password_input.h"

namespace decree::rpc::cli {
namespace {

using AuthRequest = v1::ChangeAuthRequest;

const char* AccessName(const v1::Permission& permission) {
  return !permission.write() ? "read" : permission.read() ? "readwrite" : "write";
}

std::string KeysText(const v1::Permission& permission) {
  if (!permission.key().empty()) return "key " + Escape(permission.key());
  if (permission.first() == std::string(1, '\0') && permission.end().empty()) return "all keys";
  if (permission.end() == kv::PrefixEnd(permission.first())) return "prefix " + Escape(permission.first());
  return StrCat("range ", Escape(permission.first()), " ",
                permission.end().empty() ? "\"\"" : Escape(permission.end()));
}

nlohmann::json PermissionJson(const v1::Permission& permission) {
  nlohmann::json object{{"read", permission.read()}, {"write", permission.write()}};
  if (!permission.key().empty()) {
    SetBytes(object, "key", permission.key());
  } else {
    SetBytes(object, "first", permission.first());
    SetBytes(object, "end", permission.end());
  }
  return object;
}

std::string ChangeText(const AuthRequest& request) {
  const std::string user = "user " + Escape(request.user());
  const std::string role = "role " + Escape(request.role());
  const v1::Permission& permission = request.permission();
  switch (request.action()) {
    case AuthRequest::ACTION_ENABLE:
      return "authentication is on";
    case AuthRequest::ACTION_DISABLE:
      return "authentication is off";
    case AuthRequest::ACTION_ADD_USER:
    case AuthRequest::ACTION_ADD_ROLE:
      return "added " + (request.user().empty() ? role : user);
    case AuthRequest::ACTION_DELETE_USER:
    case AuthRequest::ACTION_DELETE_ROLE:
      return "deleted " + (request.user().empty() ? role : user);
    case AuthRequest::ACTION_SET_PASSWORD:
      return "changed the password of " + user;
    case AuthRequest::ACTION_GRANT_ROLE:
      return StrCat("granted ", role, " to ", user);
    case AuthRequest::ACTION_REVOKE_ROLE:
      return StrCat("revoked ", role, " from ", user);
    case AuthRequest::ACTION_GRANT_PERMISSION:
      return StrCat("granted ", AccessName(permission), " on ", KeysText(permission), " to ", role);
    default:
      return StrCat("revoked ", KeysText(permission), " from ", role);
  }
}

Status ApplyAuthChange(Client& client, const Output& output, const AuthRequest& request) {
  ASSIGN_OR_RETURN(const v1::ChangeAuthResponse response, client.ChangeAuth(request));
  for (const std::string& warning : response.warnings()) Warn(output, warning);
  output.json ? PrintJson(std::cout, {{"done", ChangeText(request)}}) : void(std::cout << ChangeText(request) << '\n');
  return OkStatus();
}

// Checked first, so that a mistyped role leaves no user behind.
Status CheckRolesExist(Client& client, const std::vector<std::string>& roles) {
  if (roles.empty()) return OkStatus();
  ASSIGN_OR_RETURN(const v1::GetAuthResponse auth, client.GetAuth());
  for (const std::string& role : roles) {
    if (role == "root" || !auth.complete() || std::ranges::count(auth.roles(), role, &v1::Role::name) > 0) continue;
    return absl::NotFoundError(StrCat("there is no role \"", Escape(role), "\"; add it with `decree role add` first"));
  }
  return OkStatus();
}

Status ApplyAuthChanges(Client& client, const Output& output, AuthChange& change) {
  AuthRequest& request = change.request;
  RETURN_IF_ERROR(CheckRolesExist(client, change.roles));
  const bool is_new_user = request.action() == AuthRequest::ACTION_ADD_USER;
  if (request.action() == AuthRequest::ACTION_SET_PASSWORD || (is_new_user && !change.has_no_password)) {
    ASSIGN_OR_RETURN(*request.mutable_password(),
                     ReadPassword({.option = "--new-password-file",
                                   .file = change.password_file,
                                   .variable = nullptr,
                                   .prompt = StrCat("New password of ", Escape(request.user()), ": "),
                                   .is_new = true}));
    if (request.password().ends_with(' ') || request.password().ends_with('\t'))
      Warn(output, "the blanks at the end of the line are part of the new password");
  }
  RETURN_IF_ERROR(ApplyAuthChange(client, output, request));
  request.clear_password();
  request.set_action(AuthRequest::ACTION_GRANT_ROLE);
  for (const std::string& role : change.roles) {
    request.set_role(role);
    RETURN_IF_ERROR(ApplyAuthChange(client, output, request));
  }
  return OkStatus();
}

int WithAuthTable(Client& client, const Output& output, const std::function<void(const v1::GetAuthResponse&)>& print) {
  const Result<v1::GetAuthResponse> auth = client.GetAuth();
  if (!auth.ok()) return Fail(output, auth.status());
  if (!auth->complete() && auth->caller().empty()) {
    return Fail(output, absl::UnauthenticatedError("authentication is on; give --user, or a client certificate"));
  }
  if (!auth->complete()) Warn(output, "without the role root, you see only your own user and roles");
  print(*auth);
  return kDone;
}

}  // namespace

int ChangeAuth(Client& client, const Output& output, AuthChange change) {
  const Status status = ApplyAuthChanges(client, output, change);
  if (status.ok()) return kDone;
  const int code = Fail(output, status);
  return absl::IsNotFound(status) ? kNoSuchKey : code;
}

int ListUsers(Client& client, const Output& output) {
  return WithAuthTable(client, output, [&](const v1::GetAuthResponse& auth) {
    for (const v1::User& user : auth.users()) {
      const std::vector<std::string> roles(user.roles().begin(), user.roles().end());
      if (output.json) {
        PrintJson(std::cout, {{"name", user.name()}, {"has_password", user.has_password()}, {"roles", roles}});
      } else {
        std::cout << Escape(user.name()) << (user.has_password() ? "\tpassword\t" : "\tno password\t")
                  << Escape(absl::StrJoin(roles, ",")) << '\n';
      }
    }
  });
}

int ListRoles(Client& client, const Output& output) {
  return WithAuthTable(client, output, [&](const v1::GetAuthResponse& auth) {
    for (const v1::Role& role : auth.roles()) {
      nlohmann::json permissions = nlohmann::json::array();
      for (const v1::Permission& permission : role.permissions()) {
        permissions.push_back(PermissionJson(permission));
        if (!output.json)
          std::cout << Escape(role.name()) << '\t' << AccessName(permission) << '\t' << KeysText(permission) << '\n';
      }
      if (output.json) PrintJson(std::cout, {{"name", role.name()}, {"permissions", permissions}});
      if (!output.json && permissions.empty()) std::cout << Escape(role.name()) << '\n';
    }
  });
}

int PrintAuthStatus(Client& client, const Output& output) {
  const Result<v1::GetAuthResponse> auth = client.GetAuth();
  if (!auth.ok()) return Fail(output, auth.status());
  if (output.json) {
    PrintJson(std::cout, {{"enabled", auth->enabled()}, {"revision", auth->revision()}, {"user", auth->caller()}});
  } else {
    std::cout << "authentication is " << (auth->enabled() ? "on" : "off")
              << (auth->caller().empty() ? "" : "; you are " + Escape(auth->caller())) << '\n';
  }
  return kDone;
}

}  // namespace decree::rpc::cli
