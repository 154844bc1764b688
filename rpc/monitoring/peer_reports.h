#pragma once
// Fetches the other members' reports from their peer ports, for the status page. It has a thread of its own, and works
// only when asked. Callers that ask during a round share the next one, and rounds are at least 250 ms apart.
//
// Thread-safe.

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "decree/v1/peer.pb.h"
#include "paxos/base/status.h"
#include "rpc/common/channel_arguments.h"
#include "rpc/monitoring/node_snapshot.h"

namespace decree::rpc {

inline constexpr char kReportMethod[] = "/decree.v1.Peer/Report";

void FillReport(const NodeSnapshot& snapshot, Time now, v1::PeerReport& report);

class PeerReports {
 public:
  using Reports = std::map<uint32_t, StatusOr<v1::PeerReport>>;  // by node
  // Runs on this object's thread.
  using OnReports = std::function<void(const Reports&)>;

  // `latest` names the members, and must outlive this object. `credentials` is null for clear text.
  PeerReports(const LatestSnapshot& latest, Credentials credentials, Duration timeout);
  // Drops the callers that still wait.
  ~PeerReports();
  PeerReports(const PeerReports&) = delete;
  PeerReports& operator=(const PeerReports&) = delete;

  // False if too many callers are waiting; `done` is then not called.
  bool Fetch(OnReports done);

 private:
  void Main();
  Reports AskAll();

  const LatestSnapshot& latest_;
  const Credentials credentials_;
  const Duration timeout_;
  std::map<std::string, std::shared_ptr<grpc::Channel>> channels_;  // by address; only for the thread

  std::mutex mutex_;
  std::condition_variable changed_;
  std::vector<OnReports> waiting_;
  bool is_stopping_ = false;
  std::thread thread_;
};

}  // namespace decree::rpc
