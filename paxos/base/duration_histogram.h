#pragma once
// Counts durations in fixed buckets, for metrics. A plain value: copy it to pass it to another thread.

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>

#include "paxos/base/time.h"

namespace decree {

class DurationHistogram {
 public:
  // The inclusive upper bounds. One more bucket takes everything above the last.
  static constexpr std::array<int64_t, 16> kBoundsUs = {100,       250,       500,       1'000,     2'500,   5'000,
                                                        10'000,    25'000,    50'000,    100'000,   250'000, 500'000,
                                                        1'000'000, 2'500'000, 5'000'000, 10'000'000};
  using Counts = std::array<uint64_t, kBoundsUs.size() + 1>;

  void Add(Duration duration) {
    size_t bucket = 0;
    while (bucket < kBoundsUs.size() && duration > std::chrono::microseconds(kBoundsUs[bucket])) ++bucket;
    ++counts_[bucket];
    sum_seconds_ += std::chrono::duration<double>(duration).count();
  }
  DurationHistogram& operator+=(const DurationHistogram& other);
  // What was added since `earlier`, which must be a copy of this histogram.
  DurationHistogram Since(const DurationHistogram& earlier) const;

  const Counts& counts() const { return counts_; }
  double sum_seconds() const { return sum_seconds_; }
  uint64_t Count() const;
  // `bound` must be one of `kBoundsUs`.
  uint64_t CountAbove(Duration bound) const;
  // Interpolates within a bucket, as Prometheus does. Zero if the histogram is empty.
  Duration Quantile(double fraction) const;

 private:
  Counts counts_{};
  double sum_seconds_ = 0;
};

}  // namespace decree
