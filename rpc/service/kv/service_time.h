#pragma once
// How long a write has lately taken from its turn to its result. A write with less time left would be carried out for
// nobody, and in a long line that keeps its order, that would soon be true of all.
//
// Passive, for one thread.

#include <algorithm>
#include <array>
#include <cstddef>

#include "paxos/base/time.h"

namespace decree::rpc {

class ServiceTime {
 public:
  // Writes that had their turns at the same time count once.
  bool IsNoted(Time turn) const { return turn == last_turn_; }
  void Note(Time turn, Time result) {
    last_turn_ = turn;
    recent_[noted_++ % recent_.size()] = result - turn;
    auto sorted = recent_;
    const size_t count = std::min(noted_, sorted.size());
    std::sort(sorted.begin(), sorted.begin() + count);
    median_ = sorted[(count - 1) / 2];
  }

  // Whether to give up a write at its turn. One that has hardly waited, and keeps nobody else waiting, is always tried:
  // it may show that things have become faster.
  bool IsTooLate(Duration left, Duration waited, bool is_crowded) const {
    return left <= 2 * median_ && (is_crowded || left <= waited);
  }

 private:
  std::array<Duration, 7> recent_{};
  size_t noted_ = 0;
  Time last_turn_ = kTimeNever;
  Duration median_ = Milliseconds(50);  // Unlike a mean, it ignores a hiccup. At first it is a guess.
};

}  // namespace decree::rpc
