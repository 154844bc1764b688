#pragma once
// Timers of the event loop. Not thread-safe.

#include <cstdint>
#include <functional>
#include <utility>

#include "absl/container/btree_map.h"

#include "paxos/base/time.h"

namespace decree::rpc {

class Timer;

// The timers, in the order in which they are due.
class TimerQueue {
 public:
  // When the next one is due; kTimeNever if there is none.
  Time NextDeadline() const { return timers_.empty() ? kTimeNever : timers_.begin()->first.first; }
  // Runs the timers that are due at `now`. True if there was one.
  bool RunDue(Time now);

 private:
  friend class Timer;
  // The time, and a running number: timers that are due at the same time run in the order in which they were set.
  using Due = std::pair<Time, uint64_t>;
  // A B-tree, because each write sets and cancels a timer, and a binary tree would miss the processor's cache at each
  // step.
  absl::btree_map<Due, Timer*> timers_;
  uint64_t settings_ = 0;
};

// Runs an action at a given time, once for each `Set`. Destroying the timer cancels it; its own action must not do
// that.
class Timer {
 public:
  Timer(TimerQueue& queue, std::function<void()> action);
  Timer(const Timer&) = delete;
  Timer& operator=(const Timer&) = delete;
  ~Timer() { Cancel(); }

  void Set(Time at);
  void Cancel();
  bool is_set() const { return is_set_; }

 private:
  friend class TimerQueue;
  TimerQueue& queue_;
  const std::function<void()> action_;
  bool is_set_ = false;
  TimerQueue::Due due_;
};

}  // namespace decree::rpc
