#pragma once
// Wires one node together: data directory, event loop, peers, services. Only this file knows all of them.
//
// One thread does almost everything. It handles the events that have gathered, gives the node its turn (messages leave,
// the log is written and synced, entries are applied, requests are answered), and waits for the next event or deadline.
// Nothing polls.

#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "kv/state_machine.h"
#include "kv/store/store_home.h"
#include "paxos/base/posix_clock.h"
#include "paxos/fs/posix_file_system.h"
#include "paxos/log/segment_log.h"
#include "paxos/node/node.h"
#include "rpc/admin/admin_service.h"
#include "rpc/admin/backup_service.h"
#include "rpc/admin/health_service.h"
#include "rpc/admin/member_changes.h"
#include "rpc/admin/node_status_report.h"
#include "rpc/admin/promotion.h"
#include "rpc/admin/reflection_service.h"
#include "rpc/directory/ballast.h"
#include "rpc/directory/directory_watch.h"
#include "rpc/directory/disk_gauge.h"
#include "rpc/directory/scrub.h"
#include "rpc/directory/store_upkeep.h"
#include "rpc/kv/auto_compaction.h"
#include "rpc/kv/kv_service.h"
#include "rpc/loop/background_threads.h"
#include "rpc/loop/event_loop.h"
#include "rpc/options/server_options.h"
#include "rpc/peer/peer_hello.h"
#include "rpc/peer/peer_service.h"
#include "rpc/peer/peer_transport.h"
#include "rpc/port/file_limit.h"
#include "rpc/port/memory_guard.h"
#include "rpc/port/port.h"
#include "rpc/recent_problems.h"

namespace decree::rpc {

class Server {
 public:
  // Recovers the node and binds its ports. Errors say what is wrong and what to do. `options` must be valid.
  static StatusOr<std::unique_ptr<Server>> Start(const ServerOptions& options, const OnProgress& on_progress);
  ~Server();

  // Serves until `RequestStop`. Then hands leadership over, answers the requests under way, and closes. What has not
  // ended after some seconds is cut off. An error if this node was removed from the cluster, and has ended for that.
  Status Run();
  // Thread-safe.
  void RequestStop() { stop_wakeup_.Ring(); }

 private:
  // What is read from disk before the ports are bound.
  struct Recovered;

  // `self` is this node as the members are known to it so far.
  Server(const ServerOptions& options, const FileShares& files, std::unique_ptr<Recovered> recovered,
         const paxos::Member& self, size_t others);

  Status TakePorts();
  Status Bind(Port& port, const std::string& given);
  Status StartNode(const OnProgress& on_progress);
  void OpenServices();
  // One turn: waits for events, `until` at most, and handles all that follows from them.
  void Step(Time until);
  // Makes files for the log ahead of their use, and removes what it needs no more.
  void TendLog();
  // Gives to other threads what would hold the loop up.
  void HandOutWork();
  void HandOutLogWork();
  void Drain();
  void Close();
  // Connects to the nodes that there are now.
  void FollowPeers();
  void NoteProblems();
  MemoryGuard::Actions MemoryActions();
  std::vector<std::string> MemoryProblems() const;
  // What the operator has yet to do where the members say that this node is reached elsewhere.
  std::vector<std::string> MoveProblems() const;
  // Problems between this node and its callers.
  std::vector<std::string> Problems() const;
  void FillClients(v1::NodeStatusResponse& status);
  std::optional<std::vector<paxos::FileCheck>> FileChecks();
  // Ends the process if its data directory is gone, or the cluster does without this node, and notes what is wrong.
  void Check();
  void MeasureDisk();

  const ServerOptions options_;
  const PosixClock clock_;
  const std::unique_ptr<Recovered> recovered_;
  const PeerIdentity own_;

  EventLoop loop_;
  Budget answers_;
  Budget peer_answers_;
  Port client_port_;
  Port peer_port_;
  PeerService peers_in_;
  PeerTransport peers_out_;
  Forwarder forwarder_;
  Admission admission_;
  Admission forwarded_;
  std::unique_ptr<paxos::Node> node_;
  paxos::Slot followed_at_;  // the configuration that the connections follow was learnt there
  std::unique_ptr<KvService> kv_;
  std::unique_ptr<NodeStatusReport> status_;
  std::unique_ptr<AdminService> admin_;
  std::unique_ptr<BackupService> backups_;
  std::unique_ptr<MemberChanges> member_changes_;
  std::unique_ptr<Promotion> promotion_;
  std::unique_ptr<HealthService> health_;
  std::unique_ptr<ReflectionService> reflection_;
  BackgroundThreads background_;
  BackgroundThreads snapshots_;
  BackgroundThreads log_writer_;
  BackgroundThreads apply_reads_;
  Scrub scrub_;
  StoreUpkeep store_upkeep_;
  std::unique_ptr<AutoCompaction> auto_compaction_;
  DirectoryWatch directory_;
  DiskGauge disk_;
  Ballast ballast_;
  Timer check_timer_;
  Timer disk_timer_;
  RecentProblems problems_;  // impossible claims by peers
  mutable std::mutex memory_mutex_;
  RecentProblems memory_problems_;  // guarded by `memory_mutex_`
  MemoryGuard memory_;
  std::jthread client_shutdown_;  // waits in gRPC's shutdown while the loop serves the last calls
  bool is_stopping_ = false;
  bool is_told_to_stop_ = false;
  bool is_closed_ = false;
  Wakeup stop_wakeup_;
};

}  // namespace decree::rpc
