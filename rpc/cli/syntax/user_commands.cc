// The syntax of `decree user`, `decree role` and `decree auth`.

#include <memory>

#include "kv/key_range.h"
#include "rpc/cli/syntax/arguments.h"
#include "rpc/cli/users.h"
#include "rpc/common/options/checks.h"

namespace decree::rpc::cli {
namespace {

using AuthAction = v1::ChangeAuthRequest;

// A subcommand that makes one change.
struct ChangeCommand {
  ChangeCommand(CLI::App& parent, Arguments& arguments, AuthAction::Action action, const char* name, const char* what,
                const std::vector<std::string>& examples)
      : app(*AddCommand(parent, name, what, examples)) {
    change->request.set_action(action);
    app.callback([&arguments, change = change] {
      arguments.run = [&arguments, change](Client& client) { return ChangeAuth(client, arguments.output, *change); };
    });
  }

  const ChangeCommand& WithUser() const {
    app.add_option("USER", *change->request.mutable_user(), "The user's name")->required();
    return *this;
  }
  const ChangeCommand& WithRole() const {
    app.add_option("ROLE", *change->request.mutable_role(), "The role's name")->required();
    return *this;
  }
  CLI::Option* WithPassword() const {
    return app
        .add_option("--new-password-file", change->password_file,
                    "Read the new password from this file, or - for standard input; default: ask at the terminal")
        ->type_name("FILE");
  }

  void WithKeys() const {
    v1::Permission& permission = *change->request.mutable_permission();
    const auto set_range = [&permission](const std::string& first, const std::string& end) {
      permission.set_first(first.empty() ? std::string(1, '\0') : first);
      permission.set_end(end);
    };
    CLI::Option_group& keys = *app.add_option_group("keys", "Keys (give exactly one)");
    keys.require_option(1);
    OnlyOnce(keys.add_option("--single", *permission.mutable_key(), "This key alone"))
        ->type_name("KEY")
        ->transform(Unescaped());
    OnlyOnce(keys.add_option_function<std::string>(
                 "--prefix", [=](const std::string& prefix) { set_range(prefix, kv::PrefixEnd(prefix)); },
                 "The keys with this prefix; \"\" means all keys"))
        ->transform(Unescaped());
    keys.add_option_function<std::pair<std::string, std::string>>(
            "--range", [=](const auto& range) { set_range(range.first, range.second); },
            "The keys from FIRST up to but excluding END; \"\" leaves a side open")
        ->type_name("FIRST END")
        ->transform(Unescaped());
  }

  CLI::App& app;
  const std::shared_ptr<AuthChange> change = std::make_shared<AuthChange>();
};

void AddAuthQuery(CLI::App& parent, Arguments& arguments, const char* name, const char* what,
                  int (*run)(Client&, const Output&)) {
  AddCommand(parent, name, what, {StrCat("decree ", parent.get_name(), " ", name)})->callback([&arguments, run] {
    arguments.run = [&arguments, run](Client& client) { return run(client, arguments.output); };
  });
}

void AddUserCommand(CLI::App& app, Arguments& arguments) {
  CLI::App& user = *AddCommand(app, "user", "Manage users",
                               {"decree user add root --role root", "decree user grant alice web", "decree user list"});
  user.require_subcommand(1);
  const ChangeCommand add(user, arguments, AuthAction::ACTION_ADD_USER, "add", "Add a user",
                          {"decree user add alice --role web", "decree user add web-1 --no-password"});
  add.WithUser();
  add.app.add_option("--role", add.change->roles, "Grant this role; may be repeated")->allow_extra_args(false);
  add.app
      .add_flag("--no-password", add.change->has_no_password,
                "The user logs in only with a client certificate whose common name is USER")
      ->excludes(add.WithPassword());
  ChangeCommand(user, arguments, AuthAction::ACTION_DELETE_USER, "delete", "Delete a user, and end its tokens",
                {"decree user delete alice"})
      .WithUser();
  ChangeCommand(user, arguments, AuthAction::ACTION_SET_PASSWORD, "passwd", "Set a user's password, and end its tokens",
                {"decree user passwd alice", "decree user passwd alice --new-password-file secret.txt"})
      .WithUser()
      .WithPassword();
  ChangeCommand(user, arguments, AuthAction::ACTION_GRANT_ROLE, "grant", "Give a role to a user",
                {"decree user grant alice web"})
      .WithUser()
      .WithRole();
  ChangeCommand(user, arguments, AuthAction::ACTION_REVOKE_ROLE, "revoke", "Take a role from a user",
                {"decree user revoke alice web"})
      .WithUser()
      .WithRole();
  AddAuthQuery(user, arguments, "list", "Print the users and their roles", ListUsers);
}

void AddRoleCommand(CLI::App& app, Arguments& arguments) {
  CLI::App& role = *AddCommand(app, "role", "Manage roles, which have read and write rights on keys",
                               {"decree role add web", "decree role grant web readwrite --prefix web/"});
  role.require_subcommand(1);
  ChangeCommand(role, arguments, AuthAction::ACTION_ADD_ROLE, "add", "Add a role without rights",
                {"decree role add web"})
      .WithRole();
  ChangeCommand(role, arguments, AuthAction::ACTION_DELETE_ROLE, "delete", "Delete a role, and take it from its users",
                {"decree role delete web"})
      .WithRole();
  const ChangeCommand grant(
      role, arguments, AuthAction::ACTION_GRANT_PERMISSION, "grant",
      "Give a role rights on keys. Replaces its earlier grant for exactly these keys",
      {"decree role grant web readwrite --prefix web/", "decree role grant web read --single config"});
  const auto set_access = [change = grant.change](const std::string& access) {
    change->request.mutable_permission()->set_read(access != "write");
    change->request.mutable_permission()->set_write(access != "read");
  };
  grant.WithRole()
      .app.add_option_function<std::string>("ACCESS", set_access, "The rights")
      ->required()
      ->check(OneOf({"read", "write", "readwrite"}));
  grant.WithKeys();
  ChangeCommand(role, arguments, AuthAction::ACTION_REVOKE_PERMISSION, "revoke",
                "Remove a role's grant for exactly these keys", {"decree role revoke web --prefix web/"})
      .WithRole()
      .WithKeys();
  AddAuthQuery(role, arguments, "list", "Print the roles and their rights", ListRoles);
}

void AddAuthCommand(CLI::App& app, Arguments& arguments) {
  CLI::App& auth = *AddCommand(app, "auth", "Turn authentication on or off",
                               {"decree user add root --role root", "decree auth enable", "decree auth status"});
  auth.require_subcommand(1);
  const ChangeCommand enable(auth, arguments, AuthAction::ACTION_ENABLE, "enable",
                             "Require a user for every request. The user root must exist and have the role root",
                             {"decree auth enable"});
  const ChangeCommand disable(auth, arguments, AuthAction::ACTION_DISABLE, "disable",
                              "Let every client do everything. Users and roles are kept",
                              {"decree auth disable --user root"});
  AddAuthQuery(auth, arguments, "status", "Print whether authentication is on, and who you are", PrintAuthStatus);
}

}  // namespace

void AddUserCommands(CLI::App& app, Arguments& arguments) {
  AddUserCommand(app, arguments);
  AddRoleCommand(app, arguments);
  AddAuthCommand(app, arguments);
}

}  // namespace decree::rpc::cli
