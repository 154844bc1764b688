#pragma once
// `decree user`, `decree role` and `decree auth`. Each function returns the exit code.

#include <string>
#include <vector>

#include "rpc/cli/commands.h"

namespace decree::rpc::cli {

struct AuthChange {
  v1::ChangeAuthRequest request;
  std::string password_file;  // for an action that sets a password; if empty, the terminal is asked
  bool has_no_password = false;
  std::vector<std::string> roles;  // for a new user
};

int ChangeAuth(Client& client, const Output& output, AuthChange change);
int ListUsers(Client& client, const Output& output);
int ListRoles(Client& client, const Output& output);
int PrintAuthStatus(Client& client, const Output& output);

}  // namespace decree::rpc::cli
