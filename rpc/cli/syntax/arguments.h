#pragma once
// The syntax of `decree`: which commands and options there are, and what is run for each.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>

#include "decree/client.h"
#include "paxos/base/time.h"
#include "rpc/cli/commands.h"
#include "rpc/cli/export.h"
#include "rpc/cli/node_answers.h"
#include "rpc/common/options/password_input.h"

namespace decree::rpc::cli {

// The parsed command line.
struct Arguments {
  std::vector<std::string> endpoints = kDefaultEndpoints;
  Duration timeout = Seconds(5);
  std::optional<Duration> usual_timeout;  // the command's own default, if it has one
  std::string prefer;
  TlsOptions tls;
  std::string user;
  std::string password_file;
  Output output;
  std::optional<size_t> words_after_dashes;  // if the line has a "--"

  std::string key;
  std::vector<std::string> keys;
  std::string value;
  ReadOptions read;
  std::string file;
  bool verifies = false;
  ExportRequest export_request;
  v1::RequestHeader header;  // with the guard
  uint64_t lease = 0;
  Duration ttl = Duration::zero();  // if set, the write gets a new lease
  bool tells_previous = false;
  bool is_sure = false;
  uint64_t session = 0;
  uint64_t number = 0;
  bool settle = false;
  Duration watch = Seconds(2);
  uint32_t node = 0;
  uint32_t by = 0;
  std::string peer_address;
  std::string client_address;
  v1::ChangeMembersRequest change;
  // A session takes two slots of the log beside those of its writes, which is worth it for many, and for one that
  // must not be carried out twice.
  bool has_session = false;
  std::function<int(Client&)> run;
};

// `arguments` must outlive `app`.
void AddKeyCommands(CLI::App& app, Arguments& arguments);
void AddCoordinationCommands(CLI::App& app, Arguments& arguments);
void AddFileCommands(CLI::App& app, Arguments& arguments);
void AddUserCommands(CLI::App& app, Arguments& arguments);
void AddClusterCommands(CLI::App& app, Arguments& arguments);

// ---- What commands share ----

CLI::App* AddCommand(CLI::App& app, const char* name, const char* what, const std::vector<std::string>& examples);
void AddRead(CLI::App& command, ReadOptions& read);
void AddRevision(CLI::App& command, uint64_t& revision);
CLI::Option* AddKey(CLI::App& command, std::string& key, const std::string& what);
CLI::Option* AddKeys(CLI::App& command, std::vector<std::string>& keys);
CLI::Option* AddPrefix(CLI::App& command, const char* name, std::string& prefix, const std::string& what);
CLI::Option* AddLeaseId(CLI::App& command, const char* name, uint64_t& lease, const std::string& what);
CLI::Option* AddTtl(CLI::App& command, const char* name, Duration& ttl, const std::string& what);
CLI::Validator Unescaped();
// The password for the option `user_option`, from the file, the variable or the terminal; empty without a user.
StatusOr<std::string> PasswordFor(const char* user_option, const std::string& user, PasswordSources sources);

}  // namespace decree::rpc::cli
