#pragma once
// All options of `decreed`: as flags, as DECREED_… in the environment, or in the file that --config names.
//
// Members, quorums and lease are no options, because all nodes must agree on them: they are replicated state, and
// `decreed init` sets them once.

#include <cstdint>
#include <iosfwd>
#include <optional>
#include <string>
#include <vector>

#include "kv/keys/newest_records.h"
#include "kv/store/store.h"
#include "paxos/base/status.h"
#include "paxos/core/protocol/membership.h"
#include "paxos/core/protocol/options.h"
#include "paxos/core/protocol/types.h"
#include "paxos/log/segment_log.h"
#include "rpc/common/tls_settings.h"
#include "rpc/limits/admission.h"
#include "rpc/limits/response_pools.h"
#include "rpc/service/auth/auth_options.h"
#include "rpc/service/kv/history_limits.h"
#include "rpc/service/watch/watch_limits.h"

namespace decree::rpc {

// The file that a node logs to (log_file.h).
struct LogFileOptions {
  std::string directory;  // empty: it logs to standard error
  size_t bytes_max = 64 << 20;
  int files_max = 10;  // with the one that is being written
};

struct ServerOptions {
  std::string data;
  // The cluster and node that the data directory must belong to. Empty and 0 accept any.
  std::string cluster;
  uint32_t node = 0;
  // If empty, the addresses in the replicated configuration are used.
  std::string listen_client;
  std::string listen_peer;
  std::string listen_http;  // empty: none
  bool prefers_grpc = false;
  TlsSettings client_tls;
  TlsSettings peer_tls;
  TlsOptions command_tls;  // with which `join` and `rebuild` connect to the cluster
  AuthOptions auth;
  std::string recovery_password_file;
  // As whom `join` and `run` change the members.
  std::string user;
  std::string password_file;

  paxos::Options core = CoreDefaults();
  paxos::LogOptions log;
  kv::StoreOptions store;
  kv::MemoryOptions memory;

  uint64_t store_bytes_max = 0;  // 0: what the disk has less the reserve
  HistoryLimits history;
  Duration scrub_every = std::chrono::hours(7 * 24);

  size_t front_threads = 0;
  size_t requests_max = 10'000;
  Duration queue_delay = Milliseconds(50);
  size_t connections_max = 4096;
  size_t client_connections_max = 2048;
  size_t streams_max = 2560;
  WatchLimits watches;
  size_t range_bytes_max = ResponsePools::kDefaultLargeBytesMax;
  // The memory that the node may use beside its caches, in bytes. It grows with the limits above.
  size_t memory_bytes_max = 1 << 30;

  std::string log_level = "info";
  std::string log_format = "text";
  int log_verbosity = 0;
  Duration slow_request = Seconds(1);  // 0: none is logged
  std::string backup_marker;
  LogFileOptions log_file;

  // Refuses combinations of values that are valid only by themselves.
  Status Validate() const;

  Admission::Limits AdmissionLimits() const;
  // The memory that the whole process may use, in bytes.
  size_t MemoryMax() const;
  // The part of that which is for caches beyond their least default sizes, and which they do not use yet.
  size_t UnusedCacheBytes(size_t cached_bytes, uint64_t store_bytes) const;
  // The memory of the long-lived streams beyond the default number, in bytes.
  size_t ExtraStreamBytes() const;

 private:
  // The core's defaults, except for those that follow from the limits on keys and values.
  static paxos::Options CoreDefaults();
};

// Parses ID=PEERHOST:PORT,CLIENTHOST:PORT.
StatusOr<paxos::Member> ParseMember(const std::string& text);

struct InitOptions {
  std::vector<std::string> members;  // ID=PEERHOST:PORT,CLIENTHOST:PORT
  uint32_t q1 = 0;                   // 0: a majority
  uint32_t q2 = 0;
  Duration lease = Milliseconds(500);
  uint32_t drift_ppm = 10'000;
  uint64_t revision_min = 0;  // for a restore

  StatusOr<paxos::Configuration> FoundingConfiguration() const;
  // Refuses members that contradict each other or the node's own options.
  Status Check(const ServerOptions& server) const;
};

// How a new node joins a cluster that runs.
struct JoinOptions {
  std::vector<std::string> endpoints;  // of nodes of the cluster, for clients
  std::string peer_address;
  std::string client_address;
  uint32_t replaces = 0;  // the node whose vote it gets; 0: one more
  // Tries for as long as it takes.
  bool waits = false;
};

// How `decreed run` formats an empty directory.
struct BootstrapOptions {
  std::string members;  // as in InitOptions, separated by spaces
  std::string self;     // this node's peer address among them
  bool rejoins = true;
};

struct CommandLine {
  enum class Action { kRun, kBootstrapAndRun, kDev, kInit, kJoin, kRebuild, kBackup, kRestore, kPrintConfig, kExit };
  Action action = Action::kExit;
  int exit_code = 0;
  ServerOptions server;
  InitOptions init;
  JoinOptions join;
  BootstrapOptions bootstrap;
  std::vector<std::string> endpoints;  // for kRebuild
  std::string file;                    // for kBackup and kRestore
  std::string config;                  // for kPrintConfig
  std::optional<uint16_t> port;        // for kDev
};

// Reads `arguments` (without the program's name), environment and file. Writes help and version to `out`, and errors to
// `err`; the action is then kExit.
CommandLine ParseCommandLine(const std::vector<std::string>& arguments, std::ostream& out, std::ostream& err);

}  // namespace decree::rpc
