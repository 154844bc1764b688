#include "rpc/options/server_options.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <iostream>
#include <map>
#include <utility>

#include <CLI/CLI.hpp>

#include "kv/limits.h"
#include "rpc/channel_arguments.h"
#include "rpc/host_port.h"
#include "rpc/options/checks.h"
#include "rpc/options/layered_options.h"
#include "rpc/options/units.h"
#include "rpc/version.h"

namespace decree::rpc {
namespace {

// A generous estimate of what a command takes beside its key and values.
constexpr size_t kCommandOverheadBytes = 1024;
// What a message may contain beside its largest entry: a page of others, and its own fields.
constexpr size_t kMessageOverheadBytes = 2 << 20;
constexpr uint64_t kBatchBytesLimit = 8 << 20;
constexpr size_t kClusterNameBytesMax = 255;
// A compare-and-swap holds two values.
constexpr size_t kCommandBytesMax = 2 * kv::kValueBytesMax + kv::kKeyBytesMax + kCommandOverheadBytes;
static_assert(kCommandBytesMax + kMessageOverheadBytes <= kMessageBytesMax);
static_assert(kBatchBytesLimit + kMessageOverheadBytes <= kMessageBytesMax);

constexpr char kFooter[] =
    "Every option may also be given in the environment, such as DECREED_HEARTBEAT=100ms, or in the\n"
    "file of --config, such as heartbeat = \"100ms\". A flag overrides the environment, and the\n"
    "environment overrides the file.";

void AddIdentityOptions(LayeredOptions& all, ServerOptions& options) {
  all.Add("data", options.data, "The data directory, formatted by `decreed init`")->type_name("DIRECTORY");
  all.Add("cluster", options.cluster, "The cluster that the data directory must belong to");
  all.Add("node", options.node, "The node that the data directory must belong to; 0: any")
      ->check(Between(0, UINT32_MAX));
  all.Add("listen-client", options.listen_client,
          "Where clients are served; default: this node's client address in the configuration")
      ->check(Address());
  all.Add("listen-peer", options.listen_peer,
          "Where peers are served; default: this node's peer address in the configuration")
      ->check(Address());
}

void AddProtocolOptions(LayeredOptions& all, ServerOptions& options) {
  all.AddDuration("heartbeat", options.core.heartbeat, "How often a leader sends heartbeats", Milliseconds(10),
                  Seconds(10));
  all.AddDuration("election-timeout-min", options.core.election_timeout_min,
                  "A follower that hears nothing from a leader for a random time between this...", Milliseconds(50),
                  Seconds(60));
  all.AddDuration(
      "election-timeout-max", options.core.election_timeout_max,
      "...and this stands for election. The smaller one must be at least two heartbeats, and the cluster's lease",
      Milliseconds(50), Seconds(120));
  all.AddDuration("finish-upgrade-after", options.core.raise_level_after,
                  "When every member has run a new version for so long, what is new in it may be used, and there is no "
                  "way back; 0: only after `decree upgrade finish`",
                  Duration::zero(), std::chrono::hours(10 * 365 * 24));
  all.AddSwitch("lease", options.core.uses_lease,
                "on: as leader, serves reads without a message while it holds its lease; off: each takes a round "
                "of messages. For machines whose clocks may stand still, such as guests that are frozen. Leases "
                "are granted to other leaders all the same");
}

void AddLimitOptions(LayeredOptions& all, ServerOptions& options) {
  all.AddBytes("batch-max", options.core.batch_bytes_max, "The most that commands in one slot of the log may take",
               1024, kBatchBytesLimit);
  all.Retire("slots-in-flight-max");
  all.AddBytes("pending-max", options.core.pending_bytes_max, "The most that requests without an answer may take",
               1 << 20, uint64_t{1} << 40);
  all.Add("requests-max", options.requests_max,
          "How many requests may be without an answer; one client may have three quarters of them")
      ->check(Between(1, 1'000'000));
  all.AddDuration("queue-delay", options.queue_delay,
                  "In overload, writes that belong to no pipeline or session are refused once they have waited so long",
                  Milliseconds(1), Seconds(60));
  all.Add("connections-max", options.connections_max,
          "How many connections clients may have; fewer, if the process may not have so many files open")
      ->check(Between(1, 1'000'000));
  all.Add("client-connections-max", options.client_connections_max, "How many of them may come from one address")
      ->check(Between(1, 1'000'000));
  all.AddBytes("memory", options.memory_bytes_max,
               "Memory for all but the caches below. When no more than 128 MiB of it are left, connections are reset",
               256 << 20, uint64_t{1} << 40);
}

void AddStorageOptions(LayeredOptions& all, ServerOptions& options) {
  all.AddBytes("segment-size", options.log.segment_bytes, "Size of one segment of the log", 16 << 20,
               uint64_t{4} << 30);
  all.AddBytes("tail-size", options.log.tail_bytes,
               "How much of the log is kept when it is trimmed, for nodes that were away for a while", 1 << 20,
               uint64_t{1} << 40);
  all.AddBytes("log-keep-max", options.log.keep_bytes_max,
               "How much of it is kept at most for a node that lacks more, and was heard of in the last ten minutes: "
               "afterwards it is sent the whole state",
               1 << 20, uint64_t{1} << 40);
  all.AddBytes("snapshot-rate", options.core.snapshot_bytes_per_second,
               "How much of another node's state this one takes in per second when no log has what it lacks", 64 << 10,
               uint64_t{1} << 40);
  all.AddBytes(
      "checkpoint-size", options.core.checkpoint_bytes,
      "The store is made durable when so much of the log was applied since the last time: what is not durable is "
      "applied again at the next start, and cannot be trimmed",
      1 << 20, uint64_t{1} << 40);
  all.AddBytes("disk-reserve", options.store.disk_reserve_bytes,
               "What clients' writes may not take of the disk: merging and removing need room, too. On its first half "
               "deletes and compactions go on, and reads always",
               96 << 20, uint64_t{1} << 40);
  all.AddBytes("store-quota", options.store_bytes_max,
               "How much the store may take on disk; 0: all that there is but the reserve", 0, uint64_t{1} << 50);
  all.AddSwitch("compaction", options.history.is_compacted,
                "on: old versions of keys are removed in time, and then cannot be read any more; off: only when "
                "somebody asks for it. The leader's options count");
  all.AddDuration("history-time", options.history.time, "How long old versions are kept...", Seconds(1),
                  std::chrono::hours(10 * 365 * 24));
  all.Add("history-revisions", options.history.revisions, "...and of how many changes at most")
      ->check(Between(1, 1'000'000'000'000));
  all.AddDuration("scrub-every", options.scrub_every,
                  "How often all files are read again, slowly, to find what the disk has lost", Seconds(1),
                  std::chrono::hours(365 * 24));
  all.AddBytes(
      "key-index", options.memory.key_index_bytes,
      "Memory for keys and their counters; a put of a key that has no room in it looks it up on disk. With keys "
      "of 24 bytes each MiB has room for 25,000",
      1 << 20, uint64_t{4095} << 20);
  all.AddBytes("record-cache", options.memory.record_cache_bytes,
               "Memory for the values of the keys that were read last", 1 << 20, uint64_t{1} << 40);
  all.AddBytes("block-cache", options.store.block_cache_bytes,
               "LevelDB's cache of blocks; what is read again comes from the record cache first", 1 << 20,
               uint64_t{1} << 40);
  all.Add("open-files-max", options.store.open_files_max, "How many files LevelDB may keep open")
      ->check(Between(64, 1'000'000));
}

void AddLoggingOptions(LayeredOptions& all, ServerOptions& options) {
  all.Add("log-level", options.log_level, "The least severe messages to log")
      ->check(OneOf({"info", "warning", "error"}));
  all.Add("log-verbosity", options.log_verbosity,
          "0: none; 1: also a line for what happens to each ballot; 2: also one for each message")
      ->check(Between(0, 2));
  all.Add("log-dir", options.log_file.directory,
          "Where log files go: decreed.log, before it decreed.log.1, and so on; default: standard error")
      ->type_name("DIRECTORY");
  all.AddBytes("log-size", options.log_file.bytes_max, "Size of one log file", 64 << 10, uint64_t{1} << 40);
  all.Add("log-files", options.log_file.files_max, "How many log files are kept")->check(Between(1, 1000));
}

void AddServe(CLI::App& app) {
  CLI::App* const serve = app.add_subcommand("serve", "Runs the node whose data directory is --data");
  serve->fallthrough();
  serve->footer(
      "The options are those of `decreed --help`.\n"
      "\nExamples:\n"
      "  decreed serve --data /var/lib/decree\n"
      "  DECREED_DATA=/var/lib/decree decreed serve --log-level warning\n"
      "  decreed serve --config /etc/decree/decreed.toml\n"
      "  decreed serve --print-config > decreed.toml");
}

// What all first members must be given alike.
void AddFounding(CLI::App& command, InitOptions& options) {
  const auto add = [&command](const char* name, auto& value, const char* what) {
    return command.add_option(name, value, what)->capture_default_str();
  };
  add("--member", options.members, "One for each node: ID=PEERHOST:PORT,CLIENTHOST:PORT")->required();
  add("--q1", options.q1, "Size of a phase-1 quorum; default: a majority")->check(Between(1, 64));
  add("--q2", options.q2, "Size of a phase-2 quorum; default: a majority")->check(Between(1, 64));
  AddDuration(command, "--lease-time", options.lease,
              "How long a leader may serve reads alone; at most the smallest election timeout; 0: no leases",
              Duration::zero(), Seconds(60));
  add("--drift-ppm", options.drift_ppm, "How much the rates of two nodes' clocks may differ, in parts per million")
      ->check(Between(0, 400'000));
}

CLI::App* AddInit(CLI::App& app, InitOptions& options) {
  CLI::App* const init =
      app.add_subcommand("init",
                         "Formats a data directory for one node of a new cluster; needs --data, --cluster and "
                         "--node. Members, quorums and lease must be the same on all nodes.");
  init->fallthrough();
  init->footer(
      "--data, --cluster and --node are described by `decreed --help`.\n"
      "\nExample, the first of three nodes:\n"
      "  decreed init --data /var/lib/decree --cluster prod --node 1 \\\n"
      "    --member 1=10.0.0.1:7101,10.0.0.1:7001 \\\n"
      "    --member 2=10.0.0.2:7101,10.0.0.2:7001 \\\n"
      "    --member 3=10.0.0.3:7101,10.0.0.3:7001");
  AddFounding(*init, options);
  return init;
}

CLI::App* AddRestore(CLI::App& app, InitOptions& options, std::string& file) {
  CLI::App* const restore = app.add_subcommand(
      "restore",
      "Formats a data directory as `init` does, for one node of a new cluster that begins with all that a backup has. "
      "Run it for each node, with the same file.");
  restore->fallthrough();
  restore->footer(
      "--data, --cluster and --node are described by `decreed --help`.\n"
      "\nExample, a cluster of one node:\n"
      "  decreed restore decree.backup --data /var/lib/decree --cluster prod --node 1 \\\n"
      "    --member 1=10.0.0.1:7101,10.0.0.1:7001");
  restore->add_option("FILE", file, "The backup")->required();
  AddFounding(*restore, options);
  return restore;
}

CLI::App* AddBackup(CLI::App& app, std::string& file) {
  CLI::App* const backup = app.add_subcommand(
      "backup",
      "Makes a backup of the data directory of a node that does not run, for when too few are left to go on: "
      "`decreed restore` makes a new cluster of it. Of a cluster that runs `decree backup` makes a better one.");
  backup->fallthrough();
  backup->footer(
      "--data is described by `decreed --help`.\n"
      "\nExample:\n"
      "  decreed backup decree.backup --data /var/lib/decree");
  backup->add_option("FILE", file, "Where it goes")->required();
  return backup;
}

CLI::App* AddJoin(CLI::App& app, JoinOptions& options) {
  CLI::App* const join = app.add_subcommand(
      "join",
      "Makes this machine a member of a cluster that runs: asks it for an id, and formats --data. May "
      "be run again until it has succeeded. Once `decreed serve` has caught up, the node gets its "
      "vote by itself.");
  join->fallthrough();
  join->footer(
      "--data is described by `decreed --help`.\n"
      "\nExamples:\n"
      "  decreed join --data /var/lib/decree --endpoints 10.0.0.1:7001,10.0.0.2:7001 \\\n"
      "    --peer-address 10.0.0.4:7101 --client-address 10.0.0.4:7001\n"
      "  decreed join --data /var/lib/decree --endpoints 10.0.0.1:7001,10.0.0.2:7001 \\\n"
      "    --peer-address 10.0.0.3:7101 --client-address 10.0.0.3:7001 --replace n3");
  join->add_option("--endpoints", options.endpoints, "Nodes of the cluster, as clients call them, separated by commas")
      ->delimiter(',')
      ->check(Address())
      ->required();
  join->add_option("--peer-address", options.peer_address, "Where other nodes will call this one")
      ->check(Address())
      ->required();
  join->add_option("--client-address", options.client_address, "Where clients will call it")
      ->check(Address())
      ->required();
  AddNode(*join, "--replace", options.replaces,
          "The node whose vote it gets, such as one whose disk is lost; this one may have its addresses");
  join->add_flag("--wait", options.waits, "Tries until the cluster answers");
  return join;
}

CLI::App* AddRebuild(CLI::App& app, std::vector<std::string>& endpoints) {
  CLI::App* const rebuild = app.add_subcommand(
      "rebuild",
      "Gives up the state of a node whose store is damaged or wrong. When it is started again it builds its state anew "
      "from its log, or takes in that of another node, which must run already. Only while the node itself does not.");
  rebuild->fallthrough();
  rebuild
      ->add_option("--endpoints", endpoints,
                   "Other nodes, as clients call them, separated by commas; needed if they have all moved since this "
                   "node was formatted")
      ->delimiter(',')
      ->check(Address());
  rebuild->footer(
      "--data is described by `decreed --help`.\n"
      "\nExample:\n"
      "  decreed rebuild --data /var/lib/decree");
  return rebuild;
}

StatusOr<paxos::Member> ParseMember(const std::string& text) {
  const auto wrong = [&text](const std::string& why) {
    return absl::InvalidArgumentError(
        StrCat("--member: \"", text, "\": ", why, "; allowed is ID=PEERHOST:PORT,CLIENTHOST:PORT"));
  };
  if (std::count(text.begin(), text.end(), '=') > 1) return wrong("give a --member for each node");
  const size_t equals = text.find('=');
  const size_t comma = text.find(',', equals == std::string::npos ? 0 : equals);
  if (equals == std::string::npos || comma == std::string::npos) {
    return wrong("a part is missing");
  }
  uint32_t id = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + equals, id);
  if (error != std::errc() || end != text.data() + equals || id == 0) {
    return wrong("the id is not a number from 1");
  }
  paxos::Member member{.id = paxos::NodeId(id),
                       .incarnation = {},
                       .voter = true,
                       .peer_address = text.substr(equals + 1, comma - equals - 1),
                       .client_address = text.substr(comma + 1)};
  for (const std::string& address : {member.peer_address, member.client_address}) {
    if (const std::string why = MemberAddressProblem(address); !why.empty()) return wrong(why);
  }
  return member;
}

// Each names one port of one node.
Status CheckAddressesDiffer(const std::vector<paxos::Member>& members) {
  std::map<std::string, paxos::NodeId> owners;
  for (const paxos::Member& member : members) {
    for (const std::string& address : {member.peer_address, member.client_address}) {
      const auto [owner, is_new] = owners.emplace(CanonicalAddress(address), member.id);
      if (is_new) continue;
      return absl::InvalidArgumentError(StrCat("--member: ", address, " is given twice, for node ",
                                               owner->second.value(), " and for node ", member.id.value(),
                                               "; each node needs a port for peers and one for clients"));
    }
  }
  return OkStatus();
}

}  // namespace

// ---- Server ----

paxos::Options ServerOptions::CoreDefaults() {
  paxos::Options options;
  options.command_bytes_max = kCommandBytesMax;
  return options;
}

Status ServerOptions::Validate() const {
  const auto wrong = [](const auto&... parts) { return absl::InvalidArgumentError(StrCat(parts...)); };
  if (core.election_timeout_min < 2 * core.heartbeat) {
    return wrong("--election-timeout-min: ", FormatDuration(core.election_timeout_min),
                 " is not allowed with --heartbeat ", FormatDuration(core.heartbeat), "; allowed is ",
                 FormatDuration(2 * core.heartbeat), " or more");
  }
  if (core.election_timeout_max < core.election_timeout_min) {
    return wrong("--election-timeout-max: ", FormatDuration(core.election_timeout_max),
                 " is not allowed with --election-timeout-min ", FormatDuration(core.election_timeout_min),
                 "; allowed is ", FormatDuration(core.election_timeout_min), " or more");
  }
  const uint64_t largest = std::max(core.batch_bytes_max, core.command_bytes_max);
  if (core.pending_bytes_max < largest) {
    return wrong("--pending-max: ", FormatBytes(core.pending_bytes_max), " is not allowed with --batch-max ",
                 FormatBytes(core.batch_bytes_max), "; allowed is ", FormatBytes(largest),
                 ", the largest batch, or more");
  }
  if (log.segment_bytes < 2 * largest) {
    return wrong("--segment-size: ", FormatBytes(log.segment_bytes), " is not allowed with --batch-max ",
                 FormatBytes(core.batch_bytes_max), "; allowed is ", FormatBytes(2 * largest), " or more");
  }
  return core.Validate();
}

Admission::Limits ServerOptions::AdmissionLimits() const {
  return {.requests_max = requests_max, .bytes_max = core.pending_bytes_max};
}

size_t ServerOptions::MemoryMax() const {
  const size_t caches = memory.key_index_bytes + memory.record_cache_bytes + store.block_cache_bytes;
  const size_t more_pending =
      core.pending_bytes_max - std::min(core.pending_bytes_max, CoreDefaults().pending_bytes_max);
  return memory_bytes_max + caches + more_pending;
}

// ---- Init ----

StatusOr<paxos::Configuration> InitOptions::FoundingConfiguration() const {
  paxos::Configuration configuration;
  for (const std::string& text : members) {
    ASSIGN_OR_RETURN(paxos::Member member, ParseMember(text));
    configuration.members.push_back(std::move(member));
  }
  RETURN_IF_ERROR(CheckAddressesDiffer(configuration.members));
  std::sort(configuration.members.begin(), configuration.members.end(),
            [](const paxos::Member& a, const paxos::Member& b) { return a.id < b.id; });
  const uint32_t majority = paxos::MajorityOf(configuration.VoterCount());
  configuration.q1 = q1 == 0 ? majority : q1;
  configuration.q2 = q2 == 0 ? majority : q2;
  configuration.lease = lease;
  configuration.drift_ppm = drift_ppm;
  RETURN_IF_ERROR(configuration.Validate());
  // The simulator tests only these.
  constexpr std::array<size_t, 5> kClusterSizes = {1, 3, 4, 5, 7};
  if (std::find(kClusterSizes.begin(), kClusterSizes.end(), configuration.members.size()) == kClusterSizes.end()) {
    return absl::InvalidArgumentError(StrCat("--member: a cluster has 1, 3, 4, 5 or 7 members, not ",
                                             configuration.members.size(), "; 3 outlive the loss of one, 5 of two"));
  }
  return configuration;
}

Status InitOptions::Check(const ServerOptions& server) const {
  ASSIGN_OR_RETURN(const paxos::Configuration founding, FoundingConfiguration());
  if (server.cluster.size() > kClusterNameBytesMax) {
    return absl::InvalidArgumentError(
        StrCat("--cluster: the name has ", server.cluster.size(), " bytes; allowed are ", kClusterNameBytesMax));
  }
  if (founding.Find(paxos::NodeId(server.node)) == nullptr) {
    return absl::InvalidArgumentError(StrCat("--node: ", server.node, " is none of the members given with --member"));
  }
  return server.core.ValidateWith(founding);
}

// ---- Command line ----

CommandLine ParseCommandLine(const std::vector<std::string>& arguments, std::ostream& out, std::ostream& err) {
  CommandLine line;
  CLI::App app("A node of Decree, a replicated key-value store", "decreed");
  app.footer(kFooter);
  app.set_version_flag("--version", std::string(kVersion));
  LayeredOptions all(app, "DECREED_");
  bool print_config = false;
  app.add_flag("--print-config", print_config,
               "With `serve`: prints the options with which it would start, as a file for --config, and exits");
  AddIdentityOptions(all, line.server);
  AddProtocolOptions(all, line.server);
  AddLimitOptions(all, line.server);
  AddStorageOptions(all, line.server);
  AddLoggingOptions(all, line.server);
  AddServe(app);
  const CLI::App* const init = AddInit(app, line.init);
  const CLI::App* const join = AddJoin(app, line.join);
  const CLI::App* const rebuild = AddRebuild(app, line.endpoints);
  const CLI::App* const backup = AddBackup(app, line.file);
  const CLI::App* const restore = AddRestore(app, line.init, line.file);

  if (const std::optional<int> exit_code = all.Parse(arguments, out, err)) {
    line.exit_code = *exit_code;
    return line;
  }
  const auto refuse = [&](std::string_view why) {
    line.exit_code = all.Refuse(why, err);
    return line;
  };
  if (const Status status = line.server.Validate(); !status.ok()) return refuse(std::string(status.message()));
  if (print_config) {
    line.action = CommandLine::Action::kPrintConfig;
    line.config = all.ToToml();
    return line;
  }
  if (line.server.data.empty()) return refuse("--data must be given, the data directory");
  const bool is_founding = init->parsed() || restore->parsed();
  if (is_founding && (line.server.cluster.empty() || line.server.node == 0)) {
    return refuse(StrCat(init->parsed() ? "init" : "restore", " needs --cluster and --node"));
  }
  if (is_founding) {
    if (const Status status = line.init.Check(line.server); !status.ok()) return refuse(std::string(status.message()));
  }
  using Action = CommandLine::Action;
  line.action = init->parsed()      ? Action::kInit
                : join->parsed()    ? Action::kJoin
                : rebuild->parsed() ? Action::kRebuild
                : backup->parsed()  ? Action::kBackup
                : restore->parsed() ? Action::kRestore
                                    : Action::kRun;
  return line;
}

}  // namespace decree::rpc
