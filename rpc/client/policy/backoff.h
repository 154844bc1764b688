#pragma once
// How long to wait before the next attempt: exponential with full jitter, so that clients that failed together do not
// come back together.

#include <algorithm>
#include <cstdint>
#include <random>

#include "decree/options.h"
#include "paxos/base/time.h"

namespace decree::rpc {

class Jitter {
 public:
  explicit Jitter(uint32_t seed) : random_(seed) {}

  // Uniform from 0 to `limit`.
  Duration UpTo(Duration limit) { return Duration(std::uniform_int_distribution<int64_t>(0, limit.count())(random_)); }

 private:
  std::minstd_rand random_;
};

// The pause after `failures` failures in a row, 1 at least: uniform from 0 to base * 2^(failures - 1), but `max` at
// most.
inline Duration Backoff(const BackoffOptions& options, int failures, Jitter& jitter) {
  const int doublings = std::clamp(failures - 1, 0, 20);
  return jitter.UpTo(std::min(options.max, options.base * (int64_t{1} << doublings)));
}

}  // namespace decree::rpc
