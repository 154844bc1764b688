// decree: the command line of a Decree cluster.

#include <signal.h>

#include <algorithm>
#include <iostream>
#include <optional>
#include <random>
#include <sstream>
#include <string>
#include <vector>

#include <glog/logging.h>
#include <CLI/CLI.hpp>

#include "absl/strings/ascii.h"
#include "absl/strings/strip.h"

#include "decree/client.h"
#include "paxos/base/status.h"
#include "paxos/base/time.h"
#include "rpc/cli/commands.h"
#include "rpc/cli/interruption.h"
#include "rpc/cli/syntax/arguments.h"
#include "rpc/common/grpc_process.h"
#include "rpc/common/options/arguments.h"
#include "rpc/common/options/checks.h"
#include "rpc/common/options/help_format.h"
#include "rpc/common/options/layered_options.h"
#include "rpc/common/options/tls_flags.h"
#include "rpc/common/version.h"
#include "rpc/common/x509.h"

namespace decree::rpc::cli {
namespace {

constexpr char kFooter[] =
    "Exit codes: 0 success, 1 failure, 2 usage error, 3 not found, 4 condition, guard or bound not met, or a wait "
    "timed out.\n"
    "For health and status: 0 healthy, 1 unavailable, 3 degraded. For alarm list: 3 if an alarm is active.\n\n"
    "Common options can also be set in the environment, as in DECREE_ENDPOINTS=10.0.0.1:7001, or in the\n"
    "--config file, as in endpoints = [\"10.0.0.1:7001\"]. A flag overrides the environment, which overrides\n"
    "the file. Run `decree COMMAND --help` for a command's options and examples.\n\n"
    "Examples:\n"
    "  decree put colour blue\n"
    "  decree get colour\n"
    "  decree status";

static_assert(int{kWrongUsage} == rpc::kWrongUsage);

std::optional<Prefer> PreferenceNamed(const std::string& name) {
  if (name.empty()) return std::nullopt;
  return name == "nearest" ? Prefer::kNearest : name == "leader" ? Prefer::kLeader : Prefer::kSpread;
}

// Parsing may have failed before it came to --json.
bool AsksForJson(const std::vector<std::string>& words) {
  const auto options_end = std::ranges::find(words, "--");
  return std::find(words.begin(), options_end, "--json") != options_end;
}

int TellWrongUsage(bool as_json, const std::string& text) {
  if (!as_json) {
    std::cerr << text;
    return kWrongUsage;
  }
  constexpr absl::string_view kName = "decree: ";
  return Fail({.json = true}, absl::InvalidArgumentError(absl::StripPrefix(absl::StripAsciiWhitespace(text), kName)));
}

void AddOptionsAndCommands(CLI::App& app, LayeredOptions& all, Arguments& arguments) {
  all.Add("endpoints", arguments.endpoints, "Client addresses of the nodes, separated by commas")
      ->delimiter(',')
      ->check(Endpoint());
  all.AddDuration("timeout", arguments.timeout, "Time limit for each request, including retries", Milliseconds(1),
                  Seconds(86'400));
  all.Add(
         "prefer", arguments.prefer,
         "The node to try first for a read; default: the leader if the read mode needs it, otherwise each node in turn")
      ->check(OneOf({"nearest", "leader", "spread"}));
  all.AddFlag("json", arguments.output.json, "Print results and errors as JSON lines");
  AddClientTlsFlags(all, arguments.tls);
  all.Add("user", arguments.user,
          "Log in as this user, with the password from --password-file, DECREE_PASSWORD or the terminal")
      ->type_name("NAME");
  all.Add("password-file", arguments.password_file, "The file that holds the password of --user")->type_name("FILE");
  AddKeyCommands(app, arguments);
  GroupNewCommands(app, "Key commands");
  AddCoordinationCommands(app, arguments);
  GroupNewCommands(app, "Coordination commands");
  AddFileCommands(app, arguments);
  GroupNewCommands(app, "File commands");
  AddUserCommands(app, arguments);
  GroupNewCommands(app, "Access commands");
  AddClusterCommands(app, arguments);
  GroupNewCommands(app, "Cluster commands");
}

int Main(int argc, char** argv) {
  FLAGS_logtostderr = true;
  FLAGS_minloglevel = google::ERROR;
  google::InitGoogleLogging(argv[0]);
  SetUpGrpc();
  Arguments arguments;
  CLI::App app("Read and write keys in a Decree cluster, and administer the cluster", "decree");
  app.footer(kFooter);
  app.set_version_flag("--version", std::string(kVersion));
  // DECREE_BIN belongs to the scripts, and passwords are never options. The others are set for the commands that we
  // run.
  LayeredOptions all(
      app, "DECREE_",
      {"DECREE_BIN", "DECREE_TOKEN", "DECREE_GUARD", "DECREE_LEASE", "DECREE_EVENT", "DECREE_EVENT_KEY",
       "DECREE_EVENT_REVISION", "DECREE_ITEM", "DECREE_DELIVERIES", "DECREE_PASSWORD", "DECREE_ETCD_PASSWORD"});
  AddOptionsAndCommands(app, all, arguments);
  const std::vector<std::string> words(argv + 1, argv + argc);
  if (const auto dashes = std::ranges::find(words, "--"); dashes != words.end())
    arguments.words_after_dashes = words.end() - dashes - 1;
  std::ostringstream complaints;
  const std::optional<int> exit_code = all.Parse(words, std::cout, complaints);
  if (exit_code == kWrongUsage) return TellWrongUsage(arguments.output.json || AsksForJson(words), complaints.str());
  if (!exit_code.has_value()) all.WarnOfMissingUnits(complaints);
  std::istringstream warnings(complaints.str());
  for (std::string line; std::getline(warnings, line);) {
    Warn(arguments.output, std::string(absl::StripPrefix(line, "decree: warning: ")));
  }
  if (exit_code.has_value()) return *exit_code;

  const StatusOr<std::string> password =
      PasswordFor("--user", arguments.user,
                  {.option = "--password-file", .file = arguments.password_file, .variable = "DECREE_PASSWORD"});
  if (!password.ok()) return Fail(arguments.output, password.status());
  ClientOptions options;
  options.user = arguments.user;
  options.password = *password;
  options.endpoints = arguments.endpoints;
  options.tls = arguments.tls;
  options.timeout =
      app.count("--timeout") > 0 ? arguments.timeout : arguments.usual_timeout.value_or(arguments.timeout);
  options.prefer = PreferenceNamed(arguments.prefer);
  // Each run is a new client, which would begin with the same node.
  if (options.prefer == Prefer::kSpread) std::ranges::shuffle(options.endpoints, std::random_device());
  options.read.monotonic = false;  // Each read is as --read says.
  options.sessions = arguments.has_session;
  Result<std::unique_ptr<Client>> client = Client::Create(std::move(options));
  const Status usable = client.ok() ? CheckClientKeyPair(arguments.tls) : Status(client.status());
  if (usable.ok()) return arguments.run(**client);
  std::ostringstream refusal;
  all.Refuse(StrCat("--", usable.message()), refusal);
  return TellWrongUsage(arguments.output.json, refusal.str());
}

}  // namespace
}  // namespace decree::rpc::cli

int main(int argc, char** argv) {
  decree::rpc::OpenStandardFiles();
  const int code = decree::rpc::FinishOutput("decree", decree::rpc::cli::Main(argc, argv));
  // A shell that runs us in a loop ends the loop only if it sees the signal itself.
  const int signal = decree::rpc::cli::InterruptedBy();
  if (signal != 0 && code == decree::rpc::cli::kInterrupted + signal) decree::rpc::cli::ExitBySignal(signal);
  return code;
}
