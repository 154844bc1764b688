#pragma once
// Derives recent history from a node's counters: the request rate and latency per second, and the warnings about the
// last ten minutes.
//
// Not thread-safe.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <vector>

#include "rpc/monitoring/node_snapshot.h"

namespace decree::rpc {

class Trends {
 public:
  static constexpr size_t kActivitySeconds = 300;

  explicit Trends(Time now) : sampled_at_(now) {}

  // Call it at least once a second. It reads only the time and the counters.
  void Observe(const NodeSnapshot& snapshot);

  const std::shared_ptr<const std::deque<v1::ActivitySample>>& activity() const { return activity_; }
  const std::vector<v1::Problem>& warnings() const { return warnings_; }

 private:
  struct Requests {
    DurationHistogram reads;
    DurationHistogram writes;
    uint64_t errors = 0;
  };
  struct Incidents {
    Time at;
    uint64_t syncs = 0;
    uint64_t slow_syncs = 0;
    uint64_t leader_changes = 0;
    std::map<uint32_t, uint64_t> disconnects;
  };

  void SampleActivity(const NodeSnapshot& snapshot);
  void FindWarnings(const NodeSnapshot& snapshot);

  Time sampled_at_;
  Requests requests_;  // as of `sampled_at_`
  std::shared_ptr<const std::deque<v1::ActivitySample>> activity_ = std::make_shared<std::deque<v1::ActivitySample>>();
  std::deque<Incidents> incidents_;  // totals at intervals, the oldest first
  std::vector<v1::Problem> warnings_;
};

}  // namespace decree::rpc
