#pragma once
// Wires one node together: data directory, event loop, peers, services. Only this file knows all of them.
//
// One thread makes every decision, and without front threads it does gRPC's work too. It handles the events that have
// gathered, gives the node its turn (messages leave, the log is written and synced, entries are applied, requests are
// answered), and waits for the next event or deadline. Nothing polls.

#include <memory>
#include <optional>
#include <thread>

#include "paxos/base/posix_clock.h"
#include "paxos/node/node.h"
#include "rpc/loop/background_threads.h"
#include "rpc/loop/event_loop.h"
#include "rpc/peer/peer_network.h"
#include "rpc/server/client_services.h"
#include "rpc/server/node_monitor.h"
#include "rpc/server/ports.h"
#include "rpc/server/server_options.h"
#include "rpc/server/storage.h"
#include "rpc/server/storage_maintenance.h"
#include "rpc/service/kv/auto_compaction.h"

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
  // `self` is this node as the members are known to it so far.
  Server(const ServerOptions& options, const FileShares& files, Ports::Tls tls, std::unique_ptr<Storage> storage,
         const paxos::Member& self, size_t others);

  Status StartNode(const OnProgress& on_progress);
  void MakeServices();
  void OpenPorts();
  // Stops the node if the cluster has rejected it.
  void CheckExit();
  void MeasureCaches();
  // One turn: waits for events, `until` at most, and handles all that follows from them.
  void Step(Time until);
  // Gives to other threads what would hold the loop up.
  void HandOutWork();
  void HandOutLogWork();
  void Drain();
  void Close();

  const ServerOptions options_;
  const PosixClock clock_;
  const Ports::Tls tls_;
  const std::unique_ptr<Storage> storage_;
  const PeerIdentity own_;

  EventLoop loop_;
  Ports ports_;
  PeerNetwork peers_;
  // After the ports: a queued request holds its connection and its share of the port's budget.
  Admission admission_;
  Admission forwarded_;
  std::unique_ptr<paxos::Node> node_;
  BackgroundThreads snapshots_;
  BackgroundThreads log_writer_;
  BackgroundThreads apply_reads_;
  // These need the node.
  std::optional<StorageMaintenance> maintenance_;
  std::optional<AutoCompaction> auto_compaction_;
  std::optional<ClientServices> services_;
  std::optional<NodeMonitor> monitor_;

  std::jthread client_shutdown_;  // waits in gRPC's shutdown while the loop serves the last calls
  bool is_stopping_ = false;
  bool is_told_to_stop_ = false;
  bool is_closed_ = false;
  Timer exit_timer_;
  Timer cache_timer_;
  Wakeup stop_wakeup_;
};

}  // namespace decree::rpc
