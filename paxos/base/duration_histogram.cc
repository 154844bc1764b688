#include "paxos/base/duration_histogram.h"

#include <algorithm>
#include <numeric>

#include <glog/logging.h>

namespace decree {

DurationHistogram& DurationHistogram::operator+=(const DurationHistogram& other) {
  for (size_t i = 0; i < counts_.size(); ++i) counts_[i] += other.counts_[i];
  sum_seconds_ += other.sum_seconds_;
  return *this;
}

DurationHistogram DurationHistogram::Since(const DurationHistogram& earlier) const {
  DurationHistogram added = *this;
  for (size_t i = 0; i < counts_.size(); ++i) added.counts_[i] -= earlier.counts_[i];
  added.sum_seconds_ -= earlier.sum_seconds_;
  return added;
}

uint64_t DurationHistogram::Count() const { return std::accumulate(counts_.begin(), counts_.end(), uint64_t{0}); }

uint64_t DurationHistogram::CountAbove(Duration bound) const {
  const auto* const found = std::ranges::find(kBoundsUs, bound / std::chrono::microseconds(1));
  CHECK(found != kBoundsUs.end()) << "no bucket ends at " << ToMilliseconds(bound) << " ms";
  return std::accumulate(counts_.begin() + (found - kBoundsUs.begin()) + 1, counts_.end(), uint64_t{0});
}

Duration DurationHistogram::Quantile(double fraction) const {
  double rank = fraction * static_cast<double>(Count());
  if (rank == 0) return Duration::zero();
  int64_t lower_us = 0;
  for (size_t i = 0; i < kBoundsUs.size(); lower_us = kBoundsUs[i++]) {
    const auto count = static_cast<double>(counts_[i]);
    if (rank <= count) {
      const auto width_us = static_cast<double>(kBoundsUs[i] - lower_us);
      return std::chrono::microseconds(lower_us + static_cast<int64_t>(width_us * rank / count));
    }
    rank -= count;
  }
  return std::chrono::microseconds(kBoundsUs.back());
}

}  // namespace decree
