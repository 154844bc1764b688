#include "paxos/core/proposer/pace.h"

#include <algorithm>

namespace decree::paxos {

void Pace::Reset() {
  round_trip_ = Duration::zero();
  work_ = Duration::zero();
  sent_.clear();
}

void Pace::OnSent(Slot slot, Time now) {
  sent_.emplace(slot, now);
  last_sent_ = now;
}

void Pace::OnChosen(Slot slot, Duration round_trip, Time now) {
  constexpr int kWeight = 8;
  round_trip_ = round_trip;
  const auto sent = sent_.find(slot);
  if (sent == sent_.end()) return;
  const Duration work = std::max(now - sent->second - round_trip_, Duration::zero());
  work_ += (work - work_) / kWeight;
  sent_.erase(sent);
}

Time Pace::NextAt() const {
  // More would shorten the wait by little.
  constexpr int kPerRoundTrip = 8;
  if (round_trip_ < std::max(distant_from_, work_)) return kTimeNever;
  return last_sent_ + std::max(round_trip_ / kPerRoundTrip, work_);
}

}  // namespace decree::paxos
