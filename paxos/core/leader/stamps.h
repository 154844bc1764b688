#pragma once
// What a node can prove about the age of its own state, without synchronised clocks.
//
// It stamps its answers to heartbeats with its own clock. The leader echoes a stamp beside a chosen index that it has
// taken afterwards, as for a linearizable read. Every write that was completed before the stamp is at or below that
// index, so once the index is applied, the state is no older than the stamp.

#include <deque>
#include <optional>

#include "paxos/base/time.h"
#include "paxos/core/protocol/types.h"

namespace decree::paxos {

class EchoedStamps {
 public:
  // Whatever was chosen before `stamp` is at or below `index`.
  void Add(Time stamp, Slot index);
  // Forgets the stamps that a newer one has replaced.
  void OnApplied(Slot applied);
  // The newest stamp that a state is proven to be current as of, which has applied so far; nothing if there is none.
  std::optional<Time> NewestFor(Slot applied) const;

 private:
  struct Echoed {
    Time stamp;
    Slot index;
  };

  std::deque<Echoed> echoed_;  // Both stamps and indexes ascend.
};

}  // namespace decree::paxos
