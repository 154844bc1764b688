#pragma once
// What this node knows about the leader, and what it tells clients about it.

#include <cstdint>
#include <optional>
#include <string>

#include "paxos/node/node.h"
#include "rpc/common/failure.h"
#include "rpc/loop/scheduler.h"
#include "rpc/service/kv/restore_jump.h"

namespace decree::rpc {

// How long the open streams of clients that never retry stay at a node without a quorum.
inline constexpr Duration kStreamGrace = Seconds(3);

class Leadership {
 public:
  // All references must outlive this object.
  Leadership(Scheduler& loop, const paxos::Node& node, const RestoreJump& jump)
      : loop_(loop), node_(node), jump_(jump) {}

  bool IsOwn() const { return replica().role() == paxos::Role::kLeader; }
  // A leader that is handing over still leads, but proposes nothing more.
  bool MayPropose() const { return IsOwn() && !replica().proposer().is_closed() && !IsJumpPending(); }
  // A restored cluster serves no request that needs a leader until its revision has jumped.
  bool IsJumpPending() const { return jump_.is_pending(); }
  // Whether this node's store is wrong, missing or stuck behind the others, so that clients must use another node.
  bool LacksUsableStore() const;
  paxos::NodeId self() const { return replica().self().node; }
  // This node's name, such as "n1".
  std::string Name() const { return StrCat("n", self().value()); }
  // The leader that this node follows, or this node itself; kNoNode if there is none.
  paxos::NodeId Leader() const { return replica().leader(); }
  // The same, but kNoNode also if that leader may be gone.
  paxos::NodeId LiveLeader() const;
  // Whether this node may soon be able to serve what it cannot serve now.
  // A loss of the quorum counts only after `grace`.
  bool MayHelpSoon(Duration grace = Duration::zero()) const;
  // See `Replica::IsStalled`.
  bool IsStalled() const { return replica().IsStalled(loop_.RoughlyNow()); }
  // Whether the state has every change of rights that this node has ever applied, and those from before it joined.
  bool KnowsRights() const { return replica().learner().has_state() && node_.HasAppliedAdmission(); }
  // Whether the state keeps up with what this node knows to be chosen. Readiness, watches and lock waits need that.
  bool FollowsLog() const {
    return MayServe() && KnowsRights() && !LacksUsableStore() && !IsStalled() && !IsJumpPending();
  }
  // False until the node is admitted to the cluster. Before that, its state is not even a stale one.
  bool MayServe() const { return replica().may_serve(); }
  // The feature level that is known to be chosen. It holds for whatever is proposed from now on, by any node.
  uint32_t Level() const { return replica().configuration().level.number; }
  // 0 until the cluster has begun.
  uint64_t ClusterId() const;
  // Names the cluster in tokens, once it has begun.
  uint32_t ClusterTag() const;

  // ---- What clients are told ----

  // Adds the leader to a failure.
  Failure WithLeader(Failure failure) const;
  // The error for a request that only the leader serves.
  Failure NotLeading(const char* verdict) const;
  // The error for a request that needs a leader while none can be reached. `verdict` says what became of the request.
  Failure NoLeader(const char* verdict) const;
  // The error for a read that was not confirmed in time.
  Failure NotConfirmed() const;
  // The error for a read that asks for a bound, where the node can prove only `staleness`.
  Failure TooStale(std::optional<Duration> staleness, Duration bound) const;
  // The error for a read whose token's revision has not come in time.
  Failure Behind(uint64_t newest, uint64_t needed) const;
  // The error for a quorum read that the leader does not know.
  Failure LeaderTooOld() const;
  // The error for a stale read at a node that is no member.
  Failure NoMember() const;
  // The error for a request at a node that `LacksUsableStore`.
  Failure NoUsableStore(const char* verdict) const;
  // The error for a write that needs a higher feature level.
  Failure NotUpgraded(uint32_t needed) const;
  // An alarm stops all writes.
  Failure Alarm() const;
  // The error for a write that the disks of a quorum have no room for.
  Failure DiskFull(paxos::Room needed) const;
  Failure Stalled(const char* verdict) const;
  Failure RightsUnknown() const;
  Failure Closing() const;

 private:
  const paxos::Replica& replica() const { return node_.replica(); }
  std::string WhyNoLeader() const;

  Scheduler& loop_;
  const paxos::Node& node_;
  const RestoreJump& jump_;
  mutable uint64_t cluster_id_ = 0;  // It never changes once it is known.
};

}  // namespace decree::rpc
