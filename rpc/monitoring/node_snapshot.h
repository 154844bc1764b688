#pragma once
// Everything that the HTTP endpoints show about one node, as of one moment. The event loop builds a snapshot a few
// times a second, and other threads read it without touching the node.

#include <cstdint>
#include <ctime>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "decree/v1/peer.pb.h"
#include "paxos/base/duration_histogram.h"
#include "paxos/base/time.h"
#include "rpc/common/x509.h"
#include "rpc/transport/method_metrics.h"

namespace decree::rpc {

struct ClusterEvent {
  Time at;
  const char* kind = "";   // "election" or "membership"
  const char* cause = "";  // a code, such as "leader_silent"
  std::string text;
};

struct NodeSnapshot {
  struct Method {
    bool writes = false;
    MethodCounts counts;
  };
  struct Peer {
    bool is_connected = false;
    uint64_t disconnects = 0;
    uint64_t lag_slots = 0;
  };
  struct Certificate {
    const char* port = "";
    const char* file = "";
    Validity validity;
  };

  Time taken_at;
  v1::NodeStatusResponse status;
  bool is_stopping = false;
  bool is_ready = false;    // see KvService::IsReady
  bool is_stalled = false;  // see `Replica::IsStalled`
  bool is_disk_full = false;
  uint64_t lag_slots = 0;  // known to be chosen, but not applied here

  std::map<std::string, Method> methods;  // by label
  uint64_t rejected_calls = 0;
  uint64_t requests_in_flight = 0;
  uint64_t bytes_in_flight = 0;
  DurationHistogram log_syncs;
  DurationHistogram applies;
  DurationHistogram iterations;
  uint64_t snapshots_installed = 0;
  std::map<uint32_t, Peer> peers;
  std::map<std::string, uint64_t> leader_changes;  // by cause
  std::vector<Certificate> certificates;

  std::deque<ClusterEvent> events;  // the oldest first
  // One sample for each of the last seconds, the oldest first.
  std::shared_ptr<const std::deque<v1::ActivitySample>> activity = std::make_shared<std::deque<v1::ActivitySample>>();
};

// Holds the latest snapshot. Thread-safe.
class LatestSnapshot {
 public:
  void Set(NodeSnapshot snapshot) {
    std::shared_ptr<const NodeSnapshot> next = std::make_shared<NodeSnapshot>(std::move(snapshot));
    const std::lock_guard lock(mutex_);
    snapshot_.swap(next);
  }
  std::shared_ptr<const NodeSnapshot> Get() const {
    const std::lock_guard lock(mutex_);
    return snapshot_;
  }

 private:
  mutable std::mutex mutex_;
  std::shared_ptr<const NodeSnapshot> snapshot_ = std::make_shared<NodeSnapshot>();
};

}  // namespace decree::rpc
