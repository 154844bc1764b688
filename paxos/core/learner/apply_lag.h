#pragma once
// Tracks whether a slot has been known to be chosen for too long without being applied. The cause does not matter: a
// hung or full disk, a snapshot download, or a catch-up that is too slow.
//
// Not thread-safe.

#include <algorithm>
#include <deque>

#include "paxos/base/ids.h"
#include "paxos/base/time.h"

namespace decree::paxos {

class ApplyLag {
 public:
  explicit ApplyLag(Duration limit) : limit_(limit) {}

  void Update(Slot known_chosen, Slot applied, Time now) {
    if (applied >= known_chosen) return samples_.clear();
    while (!samples_.empty() && samples_.front().slot <= applied) samples_.pop_front();
    // The newest overdue sample implies the older ones.
    while (samples_.size() > 1 && now - samples_[1].time >= limit_) samples_.pop_front();
    if (samples_.empty() || now - samples_.back().time >= limit_ / kSamples) samples_.push_back({known_chosen, now});
  }

  bool IsOverdue(Time now) const { return !samples_.empty() && now - samples_.front().time >= limit_; }

 private:
  static constexpr int kSamples = 16;

  struct Sample {
    Slot slot;
    Time time;
  };

  const Duration limit_;
  std::deque<Sample> samples_;  // none is applied; the oldest first
};

}  // namespace decree::paxos
