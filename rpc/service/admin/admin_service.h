#pragma once
// What operators ask of a node: its status, to hand leadership over, and to end alarms.

#include <deque>
#include <memory>
#include <optional>

#include "decree/v1/admin.pb.h"
#include "paxos/node/node.h"
#include "rpc/loop/scheduler.h"
#include "rpc/service/admin/node_status_report.h"
#include "rpc/service/call.h"

namespace decree::rpc {

class AdminService {
 public:
  using TransferCall = CallPtr<v1::TransferLeadershipRequest, v1::TransferLeadershipResponse>;

  // All references must outlive the service.
  AdminService(Scheduler& loop, paxos::Node& node, NodeStatusReport& report);

  void Serve(const CallPtr<v1::NodeStatusRequest, v1::NodeStatusResponse>& call);
  void Serve(const CallPtr<v1::StatusRequest, v1::StatusResponse>& call);
  void Serve(const CallPtr<v1::ClearAlarmsRequest, v1::ClearAlarmsResponse>& call);
  void Serve(TransferCall call);
  // Call it after each turn of the node, because another node may lead now.
  void AfterTurn();

 private:
  template <typename Request, typename Response>
  void OnStatus(const CallPtr<Request, Response>& call);
  void Fill(v1::NodeStatusResponse& status) { report_.Fill(status); }
  void Fill(v1::StatusResponse& legacy);
  void EndTransfer();
  // Whether leadership was handed over too often lately. Each time the cluster stands still for a moment.
  bool HasRest(Time now);
  // Whether this node leads again because the heir has not stood in time.
  bool LeadsAgain() const;

  Scheduler& loop_;
  paxos::Node& node_;
  NodeStatusReport& report_;
  TransferCall transferring_;  // the transfer under way, or null
  paxos::Ballot given_up_;     // the ballot under which this node led when it began
  Timer patience_;
  std::deque<Time> begun_;  // the latest transfers
};

}  // namespace decree::rpc
