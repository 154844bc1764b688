#include "paxos/core/leader/round_trips.h"

#include <algorithm>

namespace decree::paxos {
namespace {

constexpr Duration kStretch = Seconds(5);

}  // namespace

void RoundTrips::OnAnswer(NodeId from, Duration round_trip, Time now) {
  const auto [found, is_first] =
      shortest_.try_emplace(from, Shortest{.since = now, .current = round_trip, .before = round_trip});
  Shortest& shortest = found->second;
  if (now - shortest.since > kStretch) {
    shortest = {.since = now, .current = round_trip, .before = shortest.current};
  }
  shortest.current = std::min(shortest.current, round_trip);
}

Duration RoundTrips::To(NodeId node) const {
  const auto found = shortest_.find(node);
  return found == shortest_.end() ? Duration::zero() : std::min(found->second.current, found->second.before);
}

}  // namespace decree::paxos
