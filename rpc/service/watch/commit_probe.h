#pragma once
// Makes a follower learn promptly that the entries which it has accepted are chosen.
//
// The leader announces that only with its next entry or heartbeat, which would delay events and lock hand-overs in a
// quiet cluster. A follower with watchers therefore asks for the read index. Other nodes pay nothing.
//
// Not thread-safe.

#include "paxos/node/node.h"
#include "rpc/loop/scheduler.h"

namespace decree::rpc {

class CommitProbe {
 public:
  // Both references must outlive this object.
  CommitProbe(Scheduler& loop, paxos::Node& node)
      : loop_(loop), node_(node), timer_(loop.timers(), [this] { Ask(); }) {}

  // Call it after each turn of the node, while there are watchers.
  void AskIfBehind();

 private:
  bool HasUndecided() const;
  void Ask();

  Scheduler& loop_;
  paxos::Node& node_;
  Timer timer_;
  bool is_asking_ = false;
  paxos::Slot asked_at_;  // the chosen index at the last probe
  Duration backoff_ = Duration::zero();
};

}  // namespace decree::rpc
