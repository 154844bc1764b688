#pragma once
// The part of the event loop that does no I/O: its clock, its timers and the time slice of an iteration. Code that
// needs only these also runs in the simulator.
//
// Not thread-safe, except for `Now`.

#include <cstdint>
#include <optional>

#include "paxos/base/time.h"
#include "rpc/loop/timer.h"

namespace decree::rpc {

class Scheduler {
 public:
  // `clock` must outlive the scheduler, and the scheduler all its timers.
  explicit Scheduler(const Clock& clock) : clock_(clock) {}
  Scheduler(const Scheduler&) = delete;
  Scheduler& operator=(const Scheduler&) = delete;

  TimerQueue& timers() { return timers_; }
  const Clock& clock() const { return clock_; }
  Time Now() const { return clock_.Now(); }
  // The time at some moment of this iteration. Many events take less time than reading the clock.
  Time RoughlyNow() {
    if (!roughly_now_.has_value()) roughly_now_ = Now();
    return *roughly_now_;
  }

  void BeginIteration() {
    roughly_now_.reset();
    ++iteration_;
  }
  uint64_t iteration() const { return iteration_; }

  // Whether requests have used up their time slice, so that the rest must wait for the next iteration and consensus
  // gets to run. The slice starts at the first call in an iteration, or after `BeginWork`.
  bool HasWorkedLong() {
    if (slice_iteration_ != iteration_) {
      slice_iteration_ = iteration_;
      slice_start_ = Now();
      checks_ = 0;
      is_slice_over_ = false;
    } else if (!is_slice_over_ && ++checks_ % kChecksPerClockRead == 0) {
      is_slice_over_ = Now() - slice_start_ >= kSlice;
    }
    return is_slice_over_;
  }
  void BeginWork() { slice_iteration_ = 0; }

 private:
  static constexpr Duration kSlice = Milliseconds(10);
  static constexpr uint32_t kChecksPerClockRead = 16;

  const Clock& clock_;
  TimerQueue timers_;
  std::optional<Time> roughly_now_;
  uint64_t iteration_ = 1;
  uint64_t slice_iteration_ = 0;  // 0: no slice has started
  Time slice_start_;
  uint32_t checks_ = 0;
  bool is_slice_over_ = false;
};

}  // namespace decree::rpc
