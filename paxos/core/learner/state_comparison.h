#pragma once
// Notices replicas whose state machines have come to different states.
//
// Every node tells all others now and then what its state machine has come to: the digests after a few slots, which
// must be the same everywhere (rule 10). Where a cluster is idle, the newest states are of the same slot. Where it is
// busy they never are, so states after every 4,096th slot are told, too.

#include <cstdint>
#include <deque>
#include <map>
#include <vector>

#include "paxos/base/time.h"
#include "paxos/core/protocol/membership.h"
#include "paxos/core/protocol/message.h"
#include "paxos/core/protocol/types.h"

namespace decree::paxos {

// The state after each slot that is divisible by this can be compared later on.
inline constexpr uint64_t kStateKeptEvery = 4096;

class StateComparison {
 public:
  // `recovered` is the state at start.
  StateComparison(const StateDigest& recovered, Time now);

  // The state machine has come to this state. Must be called for each slot divisible by `kStateKeptEvery`.
  void OnApplied(const StateDigest& state);

  // The state machine has got this state from another node.
  void OnInstalled(const StateDigest& state);

  // When the others are to be told again.
  Time report_at() const { return report_at_; }
  void OnReported(Time now);
  StateReport Report() const;
  void OnReport(NodeId from, const StateReport& report);

  // Whose states were the same as this node's when they were last compared, and whose were not.
  std::vector<NodeId> Alike() const { return WhoseStateIs(true); }
  std::vector<NodeId> Unlike() const { return WhoseStateIs(false); }
  enum class Verdict {
    kRight,     // As far as is known most voters have come to this node's state, or nobody to another.
    kWrong,     // Most voters have come to another state. If not all to the same, each of them finds itself wrong.
    kDisputed,  // Some have come to another state, and no majority is known to agree.
  };
  Verdict Judge(NodeId self, const Configuration& members) const;
  // Whether a majority of the voters is known to have this node's state.
  bool IsConfirmed(NodeId self, const Configuration& members) const;

 private:
  struct Compared {
    Slot slot;
    bool is_alike = true;
    Slot unlike_since = {};  // the first slot of the current run of differences
    Slot reported = {};      // the newest state that the node has reported, compared or not

    // In a busy cluster the next comparison can be many seconds away, so a node that keeps up still counts.
    bool IsWitnessOf(const Compared& difference) const {
      return slot >= difference.unlike_since || reported >= difference.slot;
    }
  };

  // The node no longer has the state that was compared, as after `decreed rebuild`.
  void Forget(NodeId node);
  const StateDigest* Find(Slot slot) const;
  std::vector<NodeId> WhoseStateIs(bool alike) const;
  // Whether an agreement says anything about the differences that other voters show. That of a node which stopped
  // before they arose does not.
  bool IsWitness(const Compared& agreement, const Configuration& members) const;

  StateDigest newest_;
  std::deque<StateDigest> kept_;  // of slots divisible by `kStateKeptEvery`, ascending
  Time report_at_;
  std::map<NodeId, Compared> compared_;
};

}  // namespace decree::paxos
