#pragma once
// At the leader, proposes the revocation of overdue leases.
//
// While leases exist it also puts an entry into the log at least once a second. The next leader continues log time from
// the last entry, so that bounds what a failover adds to a lease.
//
// Not thread-safe.

#include "kv/state_machine.h"
#include "paxos/node/node.h"
#include "rpc/loop/scheduler.h"
#include "rpc/service/kv/leadership.h"

namespace decree::rpc {

class LeaseExpiry {
 public:
  // All references must outlive this object.
  LeaseExpiry(Scheduler& loop, paxos::Node& node, const kv::StateMachine& machine, const Leadership& leadership)
      : loop_(loop), node_(node), machine_(machine), leadership_(leadership), timer_(loop.timers(), [this] {
          Check();
        }) {}

  void AfterTurn();

 private:
  bool IsResponsible() const { return machine_.leases().size() > 0 && leadership_.MayPropose(); }
  void Check();

  Scheduler& loop_;
  paxos::Node& node_;
  const kv::StateMachine& machine_;
  const Leadership& leadership_;
  Timer timer_;
  bool is_proposing_ = false;
};

}  // namespace decree::rpc
