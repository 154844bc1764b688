#pragma once
// Adds up amounts by age without keeping a list. Time is divided into periods; recent periods have a sum each,
// everything older shares one.
//
// The owner of an amount remembers the period in which it began.

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>

#include "paxos/base/time.h"

namespace decree::rpc {

// An amount becomes old after `kRecent` - 1 to `kRecent` periods.
template <size_t kRecent>
class Ages {
 public:
  // The number of a period.
  using Period = int64_t;

  explicit Ages(Duration period) : period_(period) {}

  // Adds an amount that begins now. Returns the period to remember.
  Period Add(size_t amount, Time now) {
    Advance(now);
    recent_[0] += amount;
    return newest_;
  }
  // Change an amount that began in the period `since`.
  void Grow(size_t amount, Period since) { Of(since) += amount; }
  void Remove(size_t amount, Period since) { Of(since) -= amount; }

  size_t old(Time now) {
    Advance(now);
    return old_;
  }
  size_t all() const {
    size_t sum = old_;
    for (const size_t amount : recent_) sum += amount;
    return sum;
  }

 private:
  void Advance(Time now) {
    const Period period = now.time_since_epoch() / period_;
    const Period passed = std::min<Period>(period - newest_, kRecent);
    if (passed <= 0) return;
    newest_ = period;
    for (Period i = 0; i < passed; ++i) {
      old_ += recent_.back();
      std::shift_right(recent_.begin(), recent_.end(), 1);
      recent_.front() = 0;
    }
  }
  size_t& Of(Period since) {
    const Period age = newest_ - since;
    return age < static_cast<Period>(kRecent) ? recent_[static_cast<size_t>(age)] : old_;
  }

  const Duration period_;
  Period newest_ = 0;
  std::array<size_t, kRecent> recent_{};  // by age; the newest period first
  size_t old_ = 0;
};

}  // namespace decree::rpc
