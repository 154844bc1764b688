#pragma once
// Sees changes of the members through, for operators, other nodes, and this node itself.
//
//   at the leader     the change is asked for again and again, until it is in force or refused (rule 9)
//   at another node   it is passed on to the leader, and to the next one if leadership changes meanwhile
//
// For the loop's thread.

#include <cstddef>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>

#include "decree/v1/admin.pb.h"
#include "paxos/log/files/identity.h"
#include "paxos/node/node.h"
#include "rpc/common/failure.h"
#include "rpc/loop/scheduler.h"
#include "rpc/service/call.h"
#include "rpc/service/forwarded_call.h"
#include "rpc/service/forwarder.h"

namespace decree::rpc {

class MemberChanges {
 public:
  // The failure, or nothing and the response.
  using OnEnd = std::function<void(const std::optional<Failure>&, const v1::ChangeMembersResponse&)>;

  // All references must outlive this object.
  MemberChanges(Scheduler& loop, paxos::Node& node, const paxos::LogIdentity& identity, Forwarder& forwarder);

  void Serve(const CallPtr<v1::ChangeMembersRequest, v1::ChangeMembersResponse>& call);
  // Begins a change. Calls `done` once, possibly before it returns.
  void Start(const v1::ChangeMembersRequest& request, Duration time_left, OnEnd done) {
    Start(request, time_left, /*was_forwarded=*/false, std::move(done));
  }
  // One that another node has passed on. That node goes on by itself if this one does not lead.
  void OnForwarded(const ForwardedCall& call);

 private:
  struct Change;
  using ChangePtr = std::shared_ptr<Change>;

  void Start(const v1::ChangeMembersRequest& request, Duration time_left, bool was_forwarded, OnEnd done);
  void TryAll();
  void Try(const ChangePtr& change);
  // At the leader.
  void Decide(Change& change);
  void Forward(const ChangePtr& change, paxos::NodeId leader);
  void OnForwardEnd(Change& change, ForwardEnd end);
  static void End(Change& change, const std::optional<Failure>& failure,
                  const v1::ChangeMembersResponse& response = {});
  v1::ChangeMembersResponse Describe(const Change& change) const;

  Scheduler& loop_;
  paxos::Node& node_;
  const paxos::LogIdentity& identity_;
  Forwarder& forwarder_;
  std::list<ChangePtr> changes_;  // that have not ended
  Timer timer_;
};

}  // namespace decree::rpc
