#pragma once
// Runs one `Load` for each target, each on a thread of its own, and adds their results up.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <vector>

#include "bench/load/load.h"

namespace decree::bench {

class ParallelLoad {
 public:
  // The threads share the requests in flight and the rates of `options`. Requires at least one request in flight for
  // each target. `observer` sees the sums, from one thread at a time.
  ParallelLoad(const std::vector<std::unique_ptr<Target>>& targets, const WorkloadOptions& workload,
               const LoadOptions& options, LoadObserver& observer);
  ~ParallelLoad();

  Status Preload();
  // The longest gap is the shortest of the threads', which is an upper bound.
  LoadResult Run();

 private:
  class Part;
  struct OpenSecond {
    Second sum;
    Histogram latency;
    size_t parts = 0;
  };

  void RunEach(const std::function<void(Part&)>& work);
  void CloseSecond(OpenSecond& second, bool is_measured);

  LoadObserver& observer_;
  const uint64_t keys_;
  std::vector<std::unique_ptr<Part>> parts_;

  std::mutex mutex_;  // guards the rest, and the observer
  uint64_t preloaded_ = 0;
  size_t measuring_ = 0;  // parts that have begun to
  size_t ended_ = 0;
  std::map<size_t, OpenSecond> open_seconds_;  // that some parts have yet to report, by their number
  std::vector<Second> seconds_;
};

}  // namespace decree::bench
