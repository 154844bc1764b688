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
#include "rpc/cli/syntax/arguments.h"
#include "rpc/options/arguments.h"
#include "rpc/options/checks.h"
#include "rpc/options/layered_options.h"
#include "rpc/version.h"

namespace decree::rpc::cli {
namespace {

constexpr char kFooter[] =
    "Exit codes: 0 done, 1 failed, 2 wrong usage, 3 no such key, 4 a condition, guard or bound is not met;\n"
    "of health and status: 0 all is well, 1 the cluster does not serve, 3 it serves, but something is wrong.\n"
    "Options may also be given in the environment, such as DECREE_ENDPOINTS=10.0.0.1:7001, or in the file\n"
    "of --config, such as endpoints = [\"10.0.0.1:7001\"]. A flag overrides the environment, and the\n"
    "environment overrides the file.\n"
    "Each command has a --help of its own, with examples.\n"
    "\nExamples:\n"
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

int Main(int argc, char** argv) {
  FLAGS_logtostderr = true;
  FLAGS_minloglevel = google::ERROR;
  google::InitGoogleLogging(argv[0]);
  Arguments arguments;
  CLI::App app("Reads and writes the keys of a Decree cluster", "decree");
  app.footer(kFooter);
  app.set_version_flag("--version", std::string(kVersion));
  // DECREE_BIN belongs to the scripts.
  LayeredOptions all(app, "DECREE_", {"DECREE_BIN"});
  all.Add("endpoints", arguments.endpoints, "The nodes, separated by commas")->delimiter(',')->check(Address());
  all.AddDuration("timeout", arguments.timeout, "How long a request may take, retries included", Milliseconds(1),
                  Seconds(86'400));
  all.Add("prefer", arguments.prefer,
          "Which node a read asks first; default: the leader if the mode needs it, else all in turn")
      ->check(OneOf({"nearest", "leader", "spread"}));
  all.AddFlag("json", arguments.output.json, "Print JSON");
  AddKeyCommands(app, arguments);
  AddFileCommands(app, arguments);
  AddClusterCommands(app, arguments);
  const std::vector<std::string> words(argv + 1, argv + argc);
  std::ostringstream complaints;
  const std::optional<int> exit_code = all.Parse(words, std::cout, complaints);
  if (exit_code == kWrongUsage) return TellWrongUsage(arguments.output.json || AsksForJson(words), complaints.str());
  std::cerr << complaints.str();
  if (exit_code.has_value()) return *exit_code;

  ClientOptions options;
  options.endpoints = arguments.endpoints;
  options.timeout =
      app.count("--timeout") > 0 ? arguments.timeout : arguments.usual_timeout.value_or(arguments.timeout);
  options.prefer = PreferenceNamed(arguments.prefer);
  // Each run is a new client, which would begin with the same node.
  if (options.prefer == Prefer::kSpread) std::ranges::shuffle(options.endpoints, std::random_device());
  options.read.monotonic = false;  // Each read is as --read says.
  options.sessions = arguments.has_session;
  Result<std::unique_ptr<Client>> client = Client::Create(std::move(options));
  if (client.ok()) return arguments.run(**client);
  std::ostringstream refusal;
  all.Refuse("--" + client.status().message(), refusal);
  return TellWrongUsage(arguments.output.json, refusal.str());
}

}  // namespace
}  // namespace decree::rpc::cli

int main(int argc, char** argv) {
  decree::rpc::OpenStandardFiles();
  const int code = decree::rpc::FinishOutput("decree", decree::rpc::cli::Main(argc, argv));
  // A shell that runs us in a loop ends the loop only if it sees the signal itself.
  if (code > decree::rpc::cli::kInterrupted) ::raise(code - decree::rpc::cli::kInterrupted);
  return code;
}
