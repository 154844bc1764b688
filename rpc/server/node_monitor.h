#pragma once
// Publishes a snapshot of the running node four times a second, for the HTTP endpoints and for other nodes' pages. The
// same timer feeds systemd's watchdog, so both notice a stalled event loop.
//
// For the loop's thread, except for `handler`.

#include <functional>
#include <vector>

#include "paxos/node/node.h"
#include "rpc/loop/event_loop.h"
#include "rpc/monitoring/cluster_events.h"
#include "rpc/monitoring/site.h"
#include "rpc/monitoring/trends.h"
#include "rpc/peer/peer_network.h"
#include "rpc/server/process/service_manager.h"
#include "rpc/transport/methods.h"

namespace decree::rpc {

class NodeMonitor {
 public:
  // All of these must outlive the monitor.
  struct Parts {
    EventLoop& loop;
    const Clock& clock;
    const paxos::Node& node;
    const PeerNetwork& peers;
    Methods& peer_methods;
  };
  // Sets what the ports and the services know.
  using Fill = std::function<void(NodeSnapshot&)>;

  NodeMonitor(const Parts& parts, Site::Options site, Fill fill);

  // Publishes now, and from now on periodically.
  void Publish();
  void AfterIteration(Duration working_time);
  void ReportShutdown();

  const std::vector<v1::Problem>& warnings() const { return trends_.warnings(); }
  HttpHandler handler();

 private:
  void FillFromNode(NodeSnapshot& snapshot) const;

  const Parts parts_;
  const Fill fill_;
  ClusterEvents events_;
  paxos::Slot configured_at_;  // of the members that `events_` knows
  Trends trends_;
  DurationHistogram iterations_;
  bool is_stopping_ = false;
  Watchdog watchdog_;
  Timer timer_;
  LatestSnapshot latest_;
  Site site_;
};

}  // namespace decree::rpc
