#pragma once
// Makes the revision of a restored cluster jump ahead (kv/history/revision_jumps.h) before the cluster serves clients.
//
// Each node restores the backup by itself, so the jump is a command in the log, which the first leader proposes.
//
// For the event loop's thread.

#include "kv/state_machine.h"
#include "paxos/node/node.h"
#include "rpc/loop/scheduler.h"

namespace decree::rpc {

class RestoreJump {
 public:
  // Whether a cluster with this founding configuration must jump. One that an older version restored does not.
  static bool IsRequiredBy(const paxos::Configuration& founding);

  // All references must outlive this object.
  RestoreJump(const Scheduler& loop, paxos::Node& node, const kv::StateMachine& machine, bool is_required)
      : loop_(loop), node_(node), machine_(machine), is_required_(is_required) {}

  // Whether the jump is required, and this node has not applied it yet.
  bool is_pending() const { return is_required_ && !machine_.jumps().HasJumpedIn(machine_.state().epoch); }
  // Proposes a pending jump if this node leads. Call it in each iteration of the event loop.
  void ProposeIfPending();

 private:
  const Scheduler& loop_;
  paxos::Node& node_;
  const kv::StateMachine& machine_;
  const bool is_required_;
  Time retry_at_ = Time::min();
};

}  // namespace decree::rpc
