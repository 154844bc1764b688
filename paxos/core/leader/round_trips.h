#pragma once
// How far away the voters are: the time from a probe to its answer, which waits for no disk.
//
// The shortest of the last seconds counts, for whoever is busy answers late at times, however near it is.

#include <map>

#include "paxos/base/time.h"
#include "paxos/core/protocol/types.h"

namespace decree::paxos {

class RoundTrips {
 public:
  void OnAnswer(NodeId from, Duration round_trip, Time now);
  // Zero while it is not known.
  Duration To(NodeId node) const;

 private:
  struct Shortest {
    Time since;  // when `current` began
    Duration current;
    Duration before;  // in the stretch of time before that
  };

  std::map<NodeId, Shortest> shortest_;
};

}  // namespace decree::paxos
