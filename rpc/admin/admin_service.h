#pragma once
// What operators ask of a node: its status, to hand leadership over, and to end alarms.

#include <deque>
#include <memory>
#include <optional>

#include "decree/v1/admin.pb.h"
#include "paxos/node/node.h"
#include "rpc/admin/node_status_report.h"
#include "rpc/loop/call.h"
#include "rpc/loop/event_loop.h"
#include "rpc/loop/methods.h"

namespace decree::rpc {

class AdminService {
 public:
  // All references must outlive the service. It is offered at the port that has these methods.
  AdminService(EventLoop& loop, Methods& methods, paxos::Node& node, NodeStatusReport& report);

  // Call it after each turn of the node, because another node may lead now.
  void AfterTurn();

 private:
  using TransferCall = CallPtr<v1::TransferLeadershipRequest, v1::TransferLeadershipResponse>;

  template <typename Request, typename Response>
  void OnStatus(const CallPtr<Request, Response>& call);
  void Fill(v1::NodeStatusResponse& status) { report_.Fill(status); }
  void Fill(v1::StatusResponse& legacy);
  void OnClearAlarms(const CallPtr<v1::ClearAlarmsRequest, v1::ClearAlarmsResponse>& call);
  void OnTransfer(TransferCall call);
  void EndTransfer();
  // Whether leadership was handed over too often lately. Each time the cluster stands still for a moment.
  bool HasRest(Time now);
  // Whether this node leads again because the heir has not stood in time.
  bool LeadsAgain() const;

  EventLoop& loop_;
  paxos::Node& node_;
  NodeStatusReport& report_;
  TransferCall transferring_;  // the transfer under way, or null
  paxos::Ballot given_up_;     // the ballot under which this node led when it began
  Timer patience_;
  std::deque<Time> begun_;  // the latest transfers
};

}  // namespace decree::rpc
