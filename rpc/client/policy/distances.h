#pragma once
// How far away each endpoint is, by the round trips of probes, and when to probe again.
//
// Passive, for one thread.

#include <cstddef>
#include <deque>
#include <functional>
#include <optional>
#include <vector>

#include "paxos/base/time.h"

namespace decree::rpc {

class Distances {
 public:
  explicit Distances(size_t endpoints) : nodes_(endpoints) {}

  // The endpoints to probe now: often at first, when round trips still include connecting, and then ever less often.
  std::vector<size_t> TakeDue(Time now);
  // Nothing if the probe has failed.
  void OnProbed(size_t endpoint, std::optional<Duration> round_trip);

  // The nearest that is usable; nothing if none of these was measured. It stays the same until another is clearly
  // nearer, so that noise does not send reads back and forth.
  std::optional<size_t> Nearest(const std::function<bool(size_t endpoint)>& is_usable);

 private:
  struct Node {
    std::deque<Duration> round_trips;  // the latest
    Duration shortest = Duration::max();
    bool is_probed = false;  // at the moment
  };

  std::vector<Node> nodes_;
  std::optional<size_t> nearest_;
  Time due_at_ = Time::min();
  Duration interval_ = Milliseconds(50);
};

}  // namespace decree::rpc
