#pragma once
// Lets go of old revisions in time, so that the store does not grow for ever: whoever leads proposes it.
//
// For the loop's thread.

#include <cstdint>

#include "kv/state_machine.h"
#include "paxos/node/node.h"
#include "rpc/loop/scheduler.h"
#include "rpc/service/kv/history_limits.h"

namespace decree::rpc {

// The oldest revision that is to be kept, at this log time; one that is not above the state's own changes nothing.
uint64_t OldestToKeep(const kv::StateMachine& machine, paxos::LogTime now, const HistoryLimits& limits);

class AutoCompaction {
 public:
  // All references must outlive this object.
  AutoCompaction(Scheduler& loop, paxos::Node& node, const kv::StateMachine& machine, const HistoryLimits& limits);

 private:
  void Look();

  Scheduler& loop_;
  paxos::Node& node_;
  const kv::StateMachine& machine_;
  const HistoryLimits limits_;
  Timer timer_;
};

}  // namespace decree::rpc
