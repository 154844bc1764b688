#pragma once
// Faults that meet a lagging node: a wrong state, corrupt log segments and a disk that stays full.
//
// They run one at a time after the random faults have stopped, so the cluster's correct reaction is known. Each leaves
// the cluster healthy. A wrong reaction fails a CHECK.

#include <functional>
#include <utility>
#include <vector>

#include "paxos/base/random.h"
#include "tests/sim/calm_faults.h"
#include "tests/sim/sim_client.h"
#include "tests/sim/sim_node.h"

namespace decree::sim {

class LagFaults {
 public:
  // References must outlive this object. `is_lost`: whether a node can never take part again.
  LagFaults(World& world, Nodes& nodes, Random random, CalmFaults::Await await,
            std::function<bool(const SimNode&)> is_lost)
      : world_(world), nodes_(nodes), random_(random), await_(std::move(await)), is_lost_(std::move(is_lost)) {}

  // Injects those of the faults that the swarm has, if the cluster is large enough.
  void Inject();

 private:
  using Group = std::vector<SimNode*>;
  enum class Log { kTrimmed, kKept };

  // A copy of the wrong state must not outvote the right one.
  void SpoilStateWhileOthersLag();
  // The lagging node must fall back to a snapshot.
  void RotSegments();
  // The follower must keep its reserve, and help to elect a leader.
  void KeepDiskFull();

  // Restarts all nodes with options that suit the fault, and divides them into `quorum_` and `spare_`. Returns false if
  // the cluster has no voter to spare.
  bool Prepare(Log log, uint64_t segment_bytes);
  // Waits until the nodes follow one leader, and have applied the same slots.
  bool AwaitAgreement(const Group& group, Duration limit);
  // Has a command of a few kilobytes chosen, which changes no key.
  void WriteFiller();
  Group Living() const;
  SimNode* Leader() const;

  World& world_;
  Nodes& nodes_;
  Random random_;
  const CalmFaults::Await await_;
  const std::function<bool(const SimNode&)> is_lost_;
  Group quorum_;  // a bare majority of the voters, the leader first
  Group spare_;   // all other nodes, voters first
};

}  // namespace decree::sim
