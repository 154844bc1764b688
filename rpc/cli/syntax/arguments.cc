#include "rpc/cli/syntax/arguments.h"

#include "absl/strings/numbers.h"
#include "rpc/cli/line_format.h"
#include "rpc/common/options/checks.h"
#include "rpc/common/options/read_option.h"

namespace decree::rpc::cli {

CLI::App* AddCommand(CLI::App& app, const char* name, const char* what, const std::vector<std::string>& examples) {
  CLI::App* const command = app.add_subcommand(name, what);
  command->fallthrough();
  std::string footer("Examples:");
  for (const std::string& example : examples) footer += "\n  " + example;
  command->footer(footer);
  return command;
}

void AddRead(CLI::App& command, ReadOptions& read) { AddReadOptions(command, read, TokenFrom::kOption); }

void AddRevision(CLI::App& command, uint64_t& revision) {
  command.add_option("--revision", revision, "Read the keys as of this revision instead of the latest")
      ->check(AtLeast(1));
}

// Keys are written everywhere as `list` prints them, so that what it prints can be given to the other commands.
CLI::Validator Unescaped() {
  const auto unescape = [](std::string& text) {
    StatusOr<std::string> bytes = Unescape(text);
    if (!bytes.ok()) return std::string(bytes.status().message());
    text = *std::move(bytes);
    return std::string();
  };
  return CLI::Validator(unescape, "");
}

StatusOr<std::string> PasswordFor(const char* user_option, const std::string& user, PasswordSources sources) {
  if (user.empty() && !sources.file.empty())
    return absl::InvalidArgumentError(StrCat(sources.option, " needs ", user_option));
  if (user.empty()) return "";
  // etcdctl takes NAME:PASSWORD, which a prompt would show.
  const bool may_hold_password = user.find(':') != std::string::npos;
  if (!may_hold_password) sources.prompt = StrCat("Password of ", Escape(user), ": ");
  StatusOr<std::string> password = ReadPassword(sources);
  if (password.ok() || !may_hold_password) return password;
  return absl::InvalidArgumentError(StrCat(user_option, " takes only the name; ", password.status().message()));
}

CLI::Option* AddLeaseId(CLI::App& command, const char* name, uint64_t& lease, const std::string& what) {
  const auto parse = [name, &lease](const std::string& text) {
    if (absl::SimpleHexAtoi(text, &lease) && lease != 0) return;
    throw CLI::ValidationError(
        name,
        StrCat("\"", Escape(text), "\" is not a lease id; give it in hexadecimal, as `decree lease grant` prints it"));
  };
  return OnlyOnce(command.add_option_function<std::string>(name, parse, what))->type_name("ID");
}

CLI::Option* AddTtl(CLI::App& command, const char* name, Duration& ttl, const std::string& what) {
  CLI::Option* const option = AddDuration(command, name, ttl, what, Seconds(1), std::chrono::hours(87'600));
  return ttl == Duration::zero() ? option->default_str("") : option;
}

constexpr char kEscapes[] = ". Escapes: \\\\ \\t \\n \\xHH";

CLI::Option* AddKey(CLI::App& command, std::string& key, const std::string& what) {
  return command.add_option("KEY", key, what + kEscapes)->transform(Unescaped());
}

// CLI11 would turn {} into an empty list, so take the option's results instead of `keys`.
CLI::Option* AddKeys(CLI::App& command, std::vector<std::string>& keys) {
  return command.add_option("KEY", keys, StrCat("One or more keys", kEscapes))->transform(Unescaped());
}

CLI::Option* AddPrefix(CLI::App& command, const char* name, std::string& prefix, const std::string& what) {
  return command.add_option(name, prefix, what + kEscapes)->transform(Unescaped());
}

}  // namespace decree::rpc::cli
