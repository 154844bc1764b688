#include "rpc/server/server_options.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <iostream>
#include <map>
#include <memory>
#include <utility>

#include <CLI/CLI.hpp>

#include "kv/history/removed_parts.h"
#include "kv/limits.h"
#include "kv/store/table_size.h"
#include "rpc/common/channel_arguments.h"
#include "rpc/common/host_port.h"
#include "rpc/common/options/checks.h"
#include "rpc/common/options/help_format.h"
#include "rpc/common/options/layered_options.h"
#include "rpc/common/options/password_input.h"
#include "rpc/common/options/tls_flags.h"
#include "rpc/common/options/units.h"
#include "rpc/common/version.h"
#include "rpc/server/machine.h"
#include "rpc/service/auth/passwords.h"

namespace decree::rpc {
namespace {

// A generous estimate of what a command takes beside its key and values.
constexpr size_t kCommandOverheadBytes = 1024;
// What a message may contain beside its largest entry: a page of others, and its own fields.
constexpr size_t kMessageOverheadBytes = 2 << 20;
constexpr uint64_t kBatchBytesLimit = 8 << 20;
// A store reclaims space only in steps of kMergeGainBytesMin, so a smaller quota could stay exceeded for good.
constexpr uint64_t kStoreQuotaBytesMin = 2 * kv::kMergeGainBytesMin;
constexpr size_t kClusterNameBytesMax = 255;
// A compare-and-swap holds two values.
constexpr size_t kCommandBytesMax = 2 * kv::kBaseValueBytesMax + kv::kKeyBytesMax + kCommandOverheadBytes;
static_assert(kCommandBytesMax + kMessageOverheadBytes <= kMessageBytesMax);
static_assert(kBatchBytesLimit + kMessageOverheadBytes <= kMessageBytesMax);

constexpr char kCommandTlsOptions[] = "TLS options of join and rebuild";

constexpr char kFooter[] =
    "Each option can also be set in the environment, as in DECREED_HEARTBEAT=100ms, or in the --config\n"
    "file, as in heartbeat = \"100ms\". A flag overrides the environment, which overrides the file.\n"
    "Run `decreed COMMAND --help` for a command's options and examples.";

void AddIdentityOptions(LayeredOptions& all, ServerOptions& options) {
  all.Add("data", options.data, "The data directory of this node")->type_name("DIRECTORY");
  all.Add("cluster", options.cluster,
          "The cluster name. `init` and `restore` store it; `serve` checks it against the data directory");
  all.Add("node", options.node,
          "The node id. `init` and `restore` store it; `serve` checks it against the data directory unless it is 0")
      ->check(Between(0, UINT32_MAX));
  all.BeginGroup("Network options");
  all.Add("listen-client", options.listen_client,
          "Address to listen on for clients; default: this member's client address")
      ->check(Address());
  all.Add("listen-peer", options.listen_peer,
          "Address to listen on for other nodes; default: this member's peer address")
      ->check(Address());
  all.Add("listen-http", options.listen_http,
          "Also serve metrics, probes and the status page at this address, in clear text and without authentication")
      ->check(Address());
  all.AddAutomaticCount("front-threads", options.front_threads,
                        "Threads for clients' TLS, HTTP/2, parsing and serialisation; with 0 the event loop does that. "
                        "auto is 0 on fewer than four cores, and otherwise the cores less two, up to 8",
                        0, 64);
  all.BeginGroup("TLS options");
  AddNodeTlsFlags(all, options.client_tls, options.peer_tls);
  all.AddSwitch("prefer-grpc", options.prefers_grpc,
                "Treat a TLS client that offers both h2 and http/1.1 as gRPC, as some proxies need. Browsers then need "
                "--listen-http");
  all.BeginGroup(kCommandTlsOptions);
  AddClientTlsFlags(all, options.command_tls);
}

void RaiseSmallQuota(ServerOptions& options, std::ostream& err) {
  if (options.store_bytes_max == 0 || options.store_bytes_max >= kStoreQuotaBytesMin) return;
  err << "decreed: warning: --store-quota " << FormatBytes(options.store_bytes_max)
      << " is too small for the store to reclaim space, and is raised to " << FormatBytes(kStoreQuotaBytesMin) << '\n';
  options.store_bytes_max = kStoreQuotaBytesMin;
}

StatusOr<std::string> ReadRecoveryPassword(const std::string& file) {
  ASSIGN_OR_RETURN(std::string password, ReadPasswordFile("--recovery-password-file", file));
  const Status check = CheckPassword(password);
  if (!check.ok()) return absl::InvalidArgumentError(StrCat("--recovery-password-file: ", check.message()));
  return password;
}

void AddAuthOptions(LayeredOptions& all, ServerOptions& options) {
  all.BeginGroup("Authentication options");
  all.AddDuration("token-ttl", options.auth.token_ttl, "How long a token from this node is valid for new calls",
                  Seconds(1), std::chrono::hours(365 * 24));
  all.AddSwitch("token-sliding", options.auth.extends_tokens,
                "Restart the --token-ttl of a token from etcd's API whenever this node sees it, as etcd does");
  all.Add("password-cost", options.auth.password_cost, "The bcrypt cost of new passwords; each step doubles the time")
      ->check(Between(4, 14));
  all.Add("recovery-password-file", options.recovery_password_file,
          "Also accept the password in this file for the user root, to replace a lost one")
      ->type_name("FILE");
  all.Add("user", options.user, "The user as whom `join` and `run` add this node to a cluster with authentication");
  all.Add("password-file", options.password_file, "The password of --user; DECREED_PASSWORD works too")
      ->type_name("FILE");
}

void AddProtocolOptions(LayeredOptions& all, ServerOptions& options) {
  all.BeginGroup("Consensus options");
  all.AddDuration("heartbeat", options.core.heartbeat, "Interval between the leader's heartbeats", Milliseconds(10),
                  Seconds(10));
  all.AddDuration("election-timeout-min", options.core.election_timeout_min,
                  "Lower bound of the random election timeout. Must be at least two heartbeats, and at least the "
                  "cluster's leader lease time",
                  Milliseconds(50), Seconds(60));
  all.AddDuration(
      "election-timeout-max", options.core.election_timeout_max,
      "Upper bound of the random election timeout, after which a follower that hears no leader starts an election",
      Milliseconds(50), Seconds(120));
  all.AddDuration("finish-upgrade-after", options.core.raise_level_after,
                  "Finish an upgrade automatically once every member has run the new version for this long, which "
                  "prevents a downgrade; 0 waits for `decree upgrade finish`",
                  Duration::zero(), std::chrono::hours(10 * 365 * 24));
  all.AddSwitch(
      "lease", options.core.uses_lease,
      "Serve linearizable reads locally under the leader lease. With off, each read needs a quorum round trip; use "
      "that where clocks can pause, as on frozen virtual machines. The node still grants leases to other leaders");
}

void AddLimitOptions(LayeredOptions& all, ServerOptions& options) {
  all.BeginGroup("Limit options");
  all.AddBytes("batch-max", options.core.batch_bytes_max, "Maximum size of the commands in one log slot", 1024,
               kBatchBytesLimit);
  all.AddBytes("pending-max", options.core.pending_bytes_max, "Maximum total size of the requests in flight", 1 << 20,
               uint64_t{1} << 40);
  all.Add("requests-max", options.requests_max,
          "Maximum number of requests in flight. One client may use three quarters of it")
      ->check(Between(1, 1'000'000));
  all.AddDuration("queue-delay", options.queue_delay,
                  "Under overload, reject a write that has queued this long, unless it belongs to a pipeline, a "
                  "session or etcd's API",
                  Milliseconds(1), Seconds(60));
  all.Add("connections-max", options.connections_max,
          "Maximum number of client connections. Reduced if the open file limit is too low")
      ->check(Between(1, 1'000'000));
  all.Add("client-connections-max", options.client_connections_max,
          "Maximum number of client connections from one address")
      ->check(Between(1, 1'000'000));
  all.Add("streams-max", options.streams_max,
          "Maximum number of long-lived streams: watch streams, lease keep-alives and waits for locks")
      ->check(Between(1, 1'000'000));
  all.Add("watches-max", options.watches.watches_max,
          "Maximum number of watches. One client may use three quarters of it")
      ->check(Between(1, 10'000'000));
  all.AddDuration("watch-progress", options.watches.progress_every,
                  "How often a quiet watch that asks for progress is sent the current revision", Milliseconds(100),
                  Seconds(3600));
  all.AddBytes("range-max", options.range_bytes_max, "Maximum size of one response of etcd's API", 8 << 20, 1 << 30);
  all.AddBytes("memory", options.memory_bytes_max,
               "Memory limit, excluding the caches. The node resets connections when only 128 MiB of it remain",
               256 << 20, uint64_t{1} << 40);
}

void AddStorageOptions(LayeredOptions& all, ServerOptions& options) {
  all.BeginGroup("Storage options");
  all.AddBytes("segment-size", options.log.segment_bytes, "Size of one segment file of the replicated log", 16 << 20,
               uint64_t{4} << 30);
  all.AddBytes("tail-size", options.log.tail_bytes,
               "Amount of log to retain after trimming, so that nodes can catch up after a short outage", 1 << 20,
               uint64_t{1} << 40);
  all.AddBytes("log-keep-max", options.log.keep_bytes_max,
               "Maximum amount of log to retain for a lagging member that was seen in the last ten minutes. A member "
               "further behind needs a snapshot",
               1 << 20, uint64_t{1} << 40);
  all.AddBytes("snapshot-rate", options.core.snapshot_bytes_per_second,
               "Maximum bytes per second at which this node downloads a snapshot", 64 << 10, uint64_t{1} << 40);
  all.AddBytes("checkpoint-size", options.core.checkpoint_bytes,
               "Flush the store after applying this much log. Log that is not flushed cannot be trimmed and is "
               "replayed at startup",
               1 << 20, uint64_t{1} << 40);
  all.AddBytes("disk-reserve", options.store.disk_reserve_bytes,
               "Free disk space that client writes may not use. Deletes and compaction may use half of it, and reads "
               "always continue",
               96 << 20, uint64_t{1} << 40);
  all.AddBytes("store-quota", options.store_bytes_max,
               "Maximum size of the store on disk, at least 32MiB; 0 allows all space except the disk reserve", 0,
               uint64_t{1} << 50);
  all.AddSwitch(
      "compaction", options.history.is_compacted,
      "Compact the key history automatically. With off, only `decree compact` does. The leader's setting applies");
  all.AddDuration("history-time", options.history.time, "Automatic compaction discards revisions older than this",
                  Seconds(1), std::chrono::hours(10 * 365 * 24));
  all.Add("history-revisions", options.history.revisions, "Automatic compaction keeps at most this many revisions")
      ->check(Between(1, 1'000'000'000'000));
  all.AddDuration("scrub-every", options.scrub_every,
                  "Interval of the scrub, which slowly rereads all files to detect corruption", Seconds(1),
                  std::chrono::hours(365 * 24));
  all.Add("backup-marker", options.backup_marker,
          "A local file that is touched after each good backup. Its time is exported as a metric")
      ->type_name("FILE");
  all.BeginGroup("Cache options");
  all.AddAutomaticBytes("key-index", options.memory.key_index_bytes,
                        "Maximum memory for the key index. One MiB holds 22,000 keys of 24 bytes; a put of a key "
                        "outside the index reads the disk. auto is 1/24 of the RAM, at least 48MiB",
                        1 << 20, uint64_t{4095} << 20);
  all.AddAutomaticBytes("record-cache", options.memory.record_cache_bytes,
                        "Maximum memory for recently read values. auto is 1/32 of the RAM, from 40MiB to 4095MiB",
                        1 << 20, uint64_t{1} << 40);
  all.AddBytes("block-cache", options.store.block_cache_bytes,
               "Memory for LevelDB's block cache, which serves reads that miss the record cache", 1 << 20,
               uint64_t{1} << 40);
  all.AddAutomaticCount(
      "open-files-max", options.store.open_files_max,
      "Maximum number of files that LevelDB keeps open. Each takes 32 KiB of memory for 2 MiB on disk. "
      "auto is one for each 2 MiB of RAM as far as the file limit allows, at least 500. LevelDB uses 50000 at most",
      64, 1'000'000);
}

void SetAutomaticDefaults(const Machine& machine, ServerOptions& options) {
  options.front_threads = machine.FrontThreads();
  options.memory.key_index_bytes = machine.KeyIndexBytes();
  options.memory.record_cache_bytes = machine.RecordCacheBytes();
  options.store.open_files_max = 0;  // It also depends on --connections-max.
}

void AddLoggingOptions(LayeredOptions& all, ServerOptions& options) {
  all.BeginGroup("Logging options");
  all.Add("log-level", options.log_level, "Minimum severity of logged messages")
      ->check(OneOf({"info", "warning", "error"}));
  all.Add("log-format", options.log_format, "Format of logged messages")->check(OneOf({"text", "json"}));
  all.AddDuration("slow-request", options.slow_request,
                  "Log requests that take at least this long, at most one per second; 0 logs none", Duration::zero(),
                  std::chrono::hours(1));
  all.Add("log-verbosity", options.log_verbosity,
          "Debug logging: 0 is off, 1 logs every ballot event, 2 also logs every message")
      ->check(Between(0, 2));
  all.Add(
         "log-dir", options.log_file.directory,
         "Write messages to decreed.log in this directory, rotated to decreed.log.1 and so on; default: standard error")
      ->type_name("DIRECTORY");
  all.AddBytes("log-size", options.log_file.bytes_max, "Size at which decreed.log is rotated", 64 << 10,
               uint64_t{1} << 40);
  all.Add("log-files", options.log_file.files_max,
          "Number of files to keep in the log directory, including decreed.log")
      ->check(Between(1, 1000));
}

void AddBootstrapOptions(LayeredOptions& all, BootstrapOptions& options) {
  all.BeginGroup("Bootstrap options");
  all.Add("members", options.members, "For `run`: all members as ID=PEERHOST:PORT,CLIENTHOST:PORT, separated by spaces")
      ->type_name("LIST");
  all.Add("self", options.self, "For `run`: this node's peer address, as --members has it")->check(Address());
  all.AddSwitch("rejoin", options.rejoins,
                "For `run`: if the data directory is empty and the cluster already exists, join it under a new id. "
                "With off, exit with instructions");
}

void AddRun(CLI::App& app) {
  CLI::App* const run =
      app.add_subcommand("run", "Format the data directory if it is empty, then serve; for containers");
  run->fallthrough();
  run->formatter(std::make_shared<HelpFormat>(HelpFormat::Inherit::kAllOptions));
  run->footer(
      "Requires --data, --cluster, --members and --self. A node with an empty directory asks the other members first.\n"
      "It founds the cluster only if none of them has begun it. If the cluster has begun, the node joins under a\n"
      "new id, and replaces the member that had its address.\n\n"
      "Example:\n"
      "  decreed run --data /var/lib/decree --cluster prod --self a:7101 \\\n"
      "    --members '1=a:7101,a:7001 2=b:7101,b:7001 3=c:7101,c:7001'");
}

// The options of version 0.1.0.
void AddDeprecatedOptions(LayeredOptions& all, CLI::App& app) {
  all.Deprecate("heartbeat-ms", app.get_option("--heartbeat"), "ms");
  all.Deprecate("election-timeout-min-ms", app.get_option("--election-timeout-min"), "ms");
  all.Deprecate("election-timeout-max-ms", app.get_option("--election-timeout-max"), "ms");
  all.Deprecate("lease-ms", app.get_subcommand("init")->get_option("--lease-time"), "ms");
  all.Deprecate("batch-bytes-max", app.get_option("--batch-max"), "B");
  all.Deprecate("pending-bytes-max", app.get_option("--pending-max"), "B");
  all.Deprecate("segment-mib", app.get_option("--segment-size"), "MiB");
  all.Deprecate("key-index-mib", app.get_option("--key-index"), "MiB");
  all.Deprecate("record-cache-mib", app.get_option("--record-cache"), "MiB");
  all.Deprecate("block-cache-mib", app.get_option("--block-cache"), "MiB");
  all.Deprecate("slots-in-flight-max");
}

void AddDev(CLI::App& app, std::optional<uint16_t>& port) {
  CLI::App* const dev = app.add_subcommand("dev", "Run one node on loopback, for development and tests");
  dev->fallthrough();
  dev->add_option_function<uint32_t>(
         "--port", [&port](uint32_t value) { port = value; }, "The client port; 0 picks a free one")
      ->default_str("7001")
      ->check(Between(0, 65535));
  dev->footer(
      "The data is deleted on exit, unless --data names a directory. All options of `serve` apply,\n"
      "but --port overrides --listen-client. The node also opens a free peer port on loopback.\n"
      "Once the node accepts requests, it prints DECREE_ENDPOINTS=HOST:PORT to standard output.\n\n"
      "Examples:\n"
      "  decreed dev\n"
      "  decreed dev --data ./data\n"
      "  decreed dev --port 0");
}

void AddServe(CLI::App& app) {
  CLI::App* const serve = app.add_subcommand("serve", "Run a node from its data directory");
  serve->fallthrough();
  serve->formatter(std::make_shared<HelpFormat>(HelpFormat::Inherit::kAllOptions));
  serve->footer(
      "Each option can also be set in the environment, as in DECREED_HEARTBEAT=100ms, or in the --config file.\n\n"
      "Examples:\n"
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
  add("--member", options.members, "A founding member, as ID=PEERHOST:PORT,CLIENTHOST:PORT. Repeat it for each node")
      ->required();
  add("--q1", options.q1, "Size of the phase 1 (election) quorum; default: a majority")->check(Between(1, 64));
  add("--q2", options.q2, "Size of the phase 2 (write) quorum; default: a majority")->check(Between(1, 64));
  AddDuration(command, "--lease-time", options.lease,
              "Duration of the leader lease, at most --election-timeout-min; 0 disables it", Duration::zero(),
              Seconds(60));
  add("--drift-ppm", options.drift_ppm, "Maximum difference between the clock rates of two nodes, in parts per million")
      ->check(Between(0, 400'000));
}

CLI::App* AddInit(CLI::App& app, InitOptions& options) {
  CLI::App* const init = app.add_subcommand("init", "Format the data directory for one node of a new cluster");
  init->fallthrough();
  init->footer(
      "Requires --data, --cluster, --node and --member. Give every node the same members, quorums and lease time.\n\n"
      "Example, the first of three nodes:\n"
      "  decreed init --data /var/lib/decree --cluster prod --node 1 \\\n"
      "    --member 1=10.0.0.1:7101,10.0.0.1:7001 \\\n"
      "    --member 2=10.0.0.2:7101,10.0.0.2:7001 \\\n"
      "    --member 3=10.0.0.3:7101,10.0.0.3:7001");
  AddFounding(*init, options);
  return init;
}

CLI::App* AddRestore(CLI::App& app, InitOptions& options, std::string& file) {
  CLI::App* const restore =
      app.add_subcommand("restore", "Format the data directory for one node of a new cluster, from a backup");
  restore->fallthrough();
  restore
      ->add_option(
          "--revision-min", options.revision_min,
          "Start above this revision, the last of the cluster that this one replaces. Give the same on all nodes")
      ->check(Between(0, int64_t{1} << 52));
  restore->footer(
      "Requires --data, --cluster, --node and --member. Run it for every node, with the same file and members.\n\n"
      "Example, a cluster of one node:\n"
      "  decreed restore decree.backup --data /var/lib/decree --cluster prod --node 1 \\\n"
      "    --member 1=10.0.0.1:7101,10.0.0.1:7001");
  restore->add_option("FILE", file, "The backup file to restore")->required();
  AddFounding(*restore, options);
  return restore;
}

CLI::App* AddBackup(CLI::App& app, std::string& file) {
  CLI::App* const backup = app.add_subcommand("backup", "Back up the data directory of a stopped node");
  backup->fallthrough();
  backup->footer(
      "Use this after the loss of a quorum, then `decreed restore`. For a running cluster use `decree backup`.\n\n"
      "Example:\n"
      "  decreed backup decree.backup --data /var/lib/decree");
  backup->add_option("FILE", file, "The backup file to write")->required();
  return backup;
}

CLI::App* AddJoin(CLI::App& app, JoinOptions& options) {
  CLI::App* const join =
      app.add_subcommand("join", "Add this machine to a running cluster and format its data directory");
  join->fallthrough();
  join->footer(
      "The command is safe to repeat until it succeeds. Then run `decreed serve`: the node starts as a learner\n"
      "and becomes a voting member once it has caught up. For a cluster with TLS, add --cacert, --cert and --key.\n\n"
      "Examples:\n"
      "  decreed join --data /var/lib/decree --endpoints 10.0.0.1:7001,10.0.0.2:7001 \\\n"
      "    --peer-address 10.0.0.4:7101 --client-address 10.0.0.4:7001\n"
      "  decreed join --data /var/lib/decree --endpoints 10.0.0.1:7001,10.0.0.2:7001 \\\n"
      "    --peer-address 10.0.0.3:7101 --client-address 10.0.0.3:7001 --replace n3");
  join->add_option("--endpoints", options.endpoints, "Client addresses of existing members, separated by commas")
      ->delimiter(',')
      ->check(Endpoint())
      ->required();
  join->add_option("--peer-address", options.peer_address, "The address at which other nodes reach this node")
      ->check(Address())
      ->required();
  join->add_option("--client-address", options.client_address, "The address at which clients reach this node")
      ->check(Address())
      ->required();
  AddNode(*join, "--replace", options.replaces,
          "The member to replace, such as n3, whether it is alive or lost. It is removed once this node has caught up. "
          "This node may reuse the addresses of a lost member");
  join->add_flag("--wait", options.waits, "Retry until the cluster responds");
  return join;
}

CLI::App* AddRebuild(CLI::App& app, std::vector<std::string>& endpoints) {
  CLI::App* const rebuild = app.add_subcommand(
      "rebuild", "Delete the damaged or diverged store of a stopped node, so that the node rebuilds it");
  rebuild->fallthrough();
  rebuild
      ->add_option("--endpoints", endpoints,
                   "Client addresses of other members, separated by commas. Needed only if all of them have moved "
                   "while this node was stopped")
      ->delimiter(',')
      ->check(Endpoint());
  rebuild->footer(
      "At its next start the node replays its log. If the log was trimmed, the node downloads a snapshot instead,\n"
      "and another member must be running before you run this command. With TLS, add --cacert, --cert and --key.\n\n"
      "Example:\n"
      "  decreed rebuild --data /var/lib/decree");
  return rebuild;
}

}  // namespace

StatusOr<paxos::Member> ParseMember(const std::string& text) {
  const auto wrong = [&text](const std::string& why) {
    return absl::InvalidArgumentError(
        StrCat("--member: \"", text, "\": ", why, "; write ID=PEERHOST:PORT,CLIENTHOST:PORT"));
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
    return wrong("the id must be a number of 1 or more");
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

namespace {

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

CommandLine::Action ActionOf(const CLI::App& app) {
  using Action = CommandLine::Action;
  for (const auto& [name, action] : {std::pair("init", Action::kInit),
                                     {"join", Action::kJoin},
                                     {"dev", Action::kDev},
                                     {"rebuild", Action::kRebuild},
                                     {"backup", Action::kBackup},
                                     {"restore", Action::kRestore},
                                     {"run", Action::kBootstrapAndRun}}) {
    if (app.got_subcommand(name)) return action;
  }
  return Action::kRun;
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
                 " is not allowed with --heartbeat ", FormatDuration(core.heartbeat), "; it must be ",
                 FormatDuration(2 * core.heartbeat), " or more");
  }
  if (core.election_timeout_max < core.election_timeout_min) {
    return wrong("--election-timeout-max: ", FormatDuration(core.election_timeout_max),
                 " is not allowed with --election-timeout-min ", FormatDuration(core.election_timeout_min),
                 "; it must be ", FormatDuration(core.election_timeout_min), " or more");
  }
  const uint64_t largest = std::max(core.batch_bytes_max, core.command_bytes_max);
  if (core.pending_bytes_max < largest) {
    return wrong("--pending-max: ", FormatBytes(core.pending_bytes_max), " is not allowed with --batch-max ",
                 FormatBytes(core.batch_bytes_max), "; it must be ", FormatBytes(largest),
                 ", the largest batch, or more");
  }
  if (log.segment_bytes < 2 * largest) {
    return wrong("--segment-size: ", FormatBytes(log.segment_bytes), " is not allowed with --batch-max ",
                 FormatBytes(core.batch_bytes_max), "; it must be ", FormatBytes(2 * largest), " or more");
  }
  RETURN_IF_ERROR(CheckNodeTlsFlags(client_tls, peer_tls));
  return core.Validate();
}

Admission::Limits ServerOptions::AdmissionLimits() const {
  return {.requests_max = requests_max, .bytes_max = core.pending_bytes_max};
}

namespace {

// Of the key index, the record cache, and the open tables beyond the least default.
size_t GrowingCacheBytes(const kv::MemoryOptions& memory, int open_files) {
  const size_t more_index =
      memory.key_index_bytes - std::min(memory.key_index_bytes, kv::MemoryOptions().key_index_bytes);
  const size_t more_hashes = more_index / kv::KeyIndex::kEntryBytesPerHashByte >> 20 << 20;
  const auto more_tables = static_cast<size_t>(std::max(open_files - kv::StoreOptions().open_files_max, 0));
  return memory.key_index_bytes + more_hashes + memory.record_cache_bytes + more_tables * kOpenTableBytes;
}

}  // namespace

size_t ServerOptions::UnusedCacheBytes(size_t cached_bytes, uint64_t store_bytes) const {
  const size_t tables = std::min<uint64_t>(store_bytes / kv::kTableBytes, store.open_files_max);
  const size_t used = std::max(cached_bytes + tables * kOpenTableBytes, GrowingCacheBytes({}, 0));
  const size_t capacity = GrowingCacheBytes(memory, store.open_files_max);
  return capacity - std::min(capacity, used);
}

size_t ServerOptions::MemoryMax() const {
  const size_t caches = GrowingCacheBytes(memory, store.open_files_max) + store.block_cache_bytes;
  const size_t more_pending =
      core.pending_bytes_max - std::min(core.pending_bytes_max, CoreDefaults().pending_bytes_max);
  const size_t more_ranges = 2 * (range_bytes_max - std::min(range_bytes_max, ResponsePools::kDefaultLargeBytesMax));
  const size_t more_watches = 1024 * (watches.watches_max - std::min(watches.watches_max, WatchLimits().watches_max));
  return memory_bytes_max + caches + more_pending + more_ranges + more_watches + ExtraStreamBytes();
}

size_t ServerOptions::ExtraStreamBytes() const {
  constexpr size_t kStreamBytes = 28 << 10;
  return (streams_max - std::min(streams_max, ServerOptions().streams_max)) * kStreamBytes;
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
    return absl::InvalidArgumentError(StrCat("--member: a cluster must have 1, 3, 4, 5 or 7 members, not ",
                                             configuration.members.size(),
                                             "; 3 tolerate one failure, and 5 tolerate two"));
  }
  return configuration;
}

Status InitOptions::Check(const ServerOptions& server) const {
  ASSIGN_OR_RETURN(const paxos::Configuration founding, FoundingConfiguration());
  if (server.cluster.size() > kClusterNameBytesMax) {
    return absl::InvalidArgumentError(
        StrCat("--cluster: the name has ", server.cluster.size(), " bytes; the limit is ", kClusterNameBytesMax));
  }
  if (founding.Find(paxos::NodeId(server.node)) == nullptr) {
    return absl::InvalidArgumentError(
        StrCat("--node: ", server.node, " is not one of the members given with --member"));
  }
  return server.core.ValidateWith(founding);
}

// ---- Command line ----

CommandLine ParseCommandLine(const std::vector<std::string>& arguments, std::ostream& out, std::ostream& err) {
  CommandLine line;
  CLI::App app("Run and maintain a node of Decree, a replicated key-value store", "decreed");
  app.footer(kFooter);
  app.set_version_flag("--version", std::string(kVersion));
  LayeredOptions all(app, "DECREED_", {"DECREED_PASSWORD"});
  bool print_config = false;
  app.add_flag("--print-config", print_config, "Print the effective options as a --config file, and exit")
      ->group(kCommonOptions);
  const Machine machine = Machine::Read();
  SetAutomaticDefaults(machine, line.server);
  for (const auto add :
       {AddIdentityOptions, AddAuthOptions, AddProtocolOptions, AddLimitOptions, AddStorageOptions, AddLoggingOptions})
    add(all, line.server);
  AddBootstrapOptions(all, line.bootstrap);
  AddDev(app, line.port);
  AddServe(app);
  AddRun(app);
  const CLI::App* const init = AddInit(app, line.init);
  AddJoin(app, line.join);
  AddRebuild(app, line.endpoints);
  AddBackup(app, line.file);
  const CLI::App* const restore = AddRestore(app, line.init, line.file);
  AddDeprecatedOptions(all, app);

  if (const std::optional<int> exit_code = all.Parse(arguments, out, err)) {
    line.exit_code = *exit_code;
    return line;
  }
  int& files = line.server.store.open_files_max;
  files = std::min(files != 0 ? files : static_cast<int>(machine.OpenTables(line.server.connections_max)),
                   Machine::kOpenTablesMax);
  const auto refuse = [&](std::string_view why) {
    line.exit_code = all.Refuse(why, err);
    return line;
  };
  const bool is_dev = app.got_subcommand("dev");
  if (is_dev && app.count("--log-level") == 0) line.server.log_level = "warning";
  const bool serves = is_dev || app.got_subcommand("serve") || app.got_subcommand("run");
  if (!serves) line.server.store_bytes_max = 0;  // Only a running node has a quota.
  if (const Status status = line.server.Validate(); !status.ok()) return refuse(std::string(status.message()));
  const ServerOptions& server = line.server;
  const bool has_tls = server.client_tls.has_tls() || server.peer_tls.has_tls();
  if (serves && !print_config && !server.command_tls.cert.empty() && !has_tls) {
    return refuse("--cert is only for join and rebuild; to serve with TLS, give --client-cert and --peer-cert");
  }
  all.WarnOfMissingUnits(err);
  RaiseSmallQuota(line.server, err);
  if (print_config) {
    line.action = CommandLine::Action::kPrintConfig;
    line.config = all.ToToml();
    return line;
  }
  if (line.server.data.empty() && !is_dev) return refuse("the data directory is required; give --data DIRECTORY");
  if (init->parsed() || restore->parsed()) {
    if (server.cluster.empty() || server.node == 0)
      return refuse(StrCat(init->parsed() ? "init" : "restore", " needs --cluster and --node"));
    if (const Status status = line.init.Check(line.server); !status.ok()) return refuse(std::string(status.message()));
  }
  if (serves && !server.recovery_password_file.empty()) {
    const StatusOr<std::string> password = ReadRecoveryPassword(server.recovery_password_file);
    if (!password.ok()) return refuse(std::string(password.status().message()));
    line.server.auth.recovery_password = *password;
  }
  line.action = ActionOf(app);
  return line;
}

}  // namespace decree::rpc
