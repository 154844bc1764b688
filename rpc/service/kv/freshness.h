#pragma once
// Whether a node's state is fresh enough for a read, and what has to happen if it is not: the rules of the read modes.
// It knows nothing of calls or timers, so that the simulator judges its reads by the same code.

#include <cstdint>
#include <optional>

#include "decree/v1/kv.pb.h"
#include "paxos/base/time.h"
#include "paxos/node/node.h"

namespace decree::rpc {

// What a read asks for; see `ReadMode` and `Freshness` in kv.proto.
struct ReadDemand {
  v1::ReadMode mode = v1::READ_MODE_LINEARIZABLE;
  uint64_t revision = 0;  // of its token
  Duration staleness_max = Duration::zero();
  bool or_linearizable = false;

  // How the leader must prove that it leads, if it is asked.
  paxos::ReadProof proof() const {
    return mode == v1::READ_MODE_QUORUM ? paxos::ReadProof::kRound : paxos::ReadProof::kLeaseOrRound;
  }
};

struct ReadVerdict {
  enum class Step {
    kRead,      // The state may be read now.
    kConfirm,   // It may once `Node::Read` has granted it.
    kCatchUp,   // It lacks the token's revision. `Node::Read` makes the node learn that soon.
    kTooStale,  // The bound is not met.
    kNoState,   // The node has none that it may serve.
  };
  Step step = Step::kRead;
  // With kRead and kTooStale: the state misses no write that was completed longer ago. Nothing if that is not known.
  std::optional<Duration> staleness = {};
};

// Call it after the request has arrived and before the state is read. `revision` is that of the node's state.
ReadVerdict JudgeRead(const ReadDemand& demand, paxos::Node& node, uint64_t revision);

}  // namespace decree::rpc
