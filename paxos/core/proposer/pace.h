#pragma once
// When the next batch of commands may have a slot though earlier slots are still on their way.
//
// One slot at a time makes the largest batches, and one sync then serves many: that is best where disks and CPUs are
// what a slot waits for. Where it waits longer for the way there and back, several go out during one round trip; but
// none before the one ahead of it can have been worked off, or disks would get more syncs than they can take.

#include <map>

#include "paxos/base/time.h"
#include "paxos/core/protocol/types.h"

namespace decree::paxos {

class Pace {
 public:
  // `distant_from`: peers whose round trip is shorter are near.
  explicit Pace(Duration distant_from) : distant_from_(distant_from) {}

  // Nothing is on its way, and nothing is known of the way.
  void Reset();
  void OnSent(Slot slot, Time now);
  // `round_trip`: to the voter whose vote made the quorum, without its disk; zero if that is not known. It is this
  // voter that slots wait for, however near others are that are dead or slow.
  void OnChosen(Slot slot, Duration round_trip, Time now);

  // kTimeNever if the next must wait until nothing is on its way.
  Time NextAt() const;

 private:
  const Duration distant_from_;
  Duration round_trip_ = Duration::zero();
  Duration work_ = Duration::zero();  // what a slot takes beyond the round trip; a moving average
  std::map<Slot, Time> sent_;
  Time last_sent_;
};

}  // namespace decree::paxos
