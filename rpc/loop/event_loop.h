#pragma once
// A node's only busy thread: it waits at a gRPC completion queue, and runs timers.
//
// Servers' and clients' calls share the queue, so that a request, the messages that it causes, and its answer need no
// change of threads. An operation is started with the tag `Tag(event)`; `Poll` then runs the event exactly once,
// however the operation ends.
//
// For the loop's thread, except where it says otherwise.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include <grpcpp/alarm.h>
#include <grpcpp/completion_queue.h>

#include "absl/container/btree_map.h"

#include "paxos/base/time.h"
#include "rpc/loop/event.h"
#include "rpc/loop/tag_order.h"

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

class EventLoop {
 public:
  // The most events in one turn, so that the node gets its own turn however fast requests come.
  static constexpr size_t kEventsMax = 4096;
  explicit EventLoop(const Clock& clock, size_t events_max = kEventsMax);
  // All operations must have ended.
  ~EventLoop();

  grpc::ServerCompletionQueue* queue() { return queue_.get(); }
  TimerQueue& timers() { return timers_; }
  Time Now() const { return clock_.Now(); }
  // The time at some moment since the last `Poll` began. Use it where that is exact enough: many an event takes less
  // time than reading the clock.
  Time RoughlyNow() {
    if (!roughly_now_.has_value()) roughly_now_ = Now();
    return *roughly_now_;
  }

  // The tag to pass to one operation.
  void* Tag(Event& event) {
    ExpectTag();
    return ExpectedTag(event);
  }
  // `Tag` in two steps, for an operation that another thread starts: first the loop expects it, then any thread takes
  // the tag.
  void ExpectTag() { pending_.fetch_add(1, std::memory_order_relaxed); }
  void* ExpectedTag(Event& event) { return GiveTag(&event); }
  // The number of operations that have not ended.
  size_t pending() const { return pending_.load(std::memory_order_relaxed); }

  // The number of calls to `Poll` so far, which identifies a turn of the loop.
  uint64_t turn() const { return turn_; }

  // Whether requests have been served for so long that the others should wait for the next turn: the node must have its
  // own, however many there are. The time counts from the first question in a turn, or since `BeginWork`.
  bool HasWorkedLong();
  void BeginWork() { working_turn_ = 0; }

  // Waits for an event, until `until` at most. Then handles it together with all others that are ready, because what
  // has gathered makes one batch. Returns how many there were.
  size_t Poll(Time until);
  // When the last `Poll` had its first event, or ended without one.
  Time woke_at() const { return woke_at_; }

 private:
  bool HandleNext(gpr_timespec deadline);
  void LookAtSockets();

  const std::unique_ptr<grpc::ServerCompletionQueue> queue_;
  grpc::CompletionQueue no_events_;  // always empty; polling it makes gRPC look at the sockets
  const Clock& clock_;
  const size_t events_max_;
  std::optional<Time> roughly_now_;
  Time woke_at_ = kTimeNever;
  uint64_t turn_ = 1;
  uint64_t working_turn_ = 0;  // in which `HasWorkedLong` was first asked; 0 since `BeginWork`
  Time work_began_;            // at that moment
  uint32_t questions_ = 0;     // since then
  bool has_worked_long_ = false;
  Time looked_at_;  // when all sockets were last looked at
  TimerQueue timers_;
  std::atomic<size_t> pending_{0};
};

// Lets another thread wake the loop, once.
class Wakeup final : private Event {
 public:
  Wakeup(EventLoop& loop, std::function<void()> action);

  // Runs `action` in the loop. Any thread may call it; only the first call counts.
  void Ring();

 private:
  void OnEvent(bool ok) override;

  EventLoop& loop_;
  const std::function<void()> action_;
  std::atomic<bool> was_rung_{false};
  grpc::Alarm alarm_;
};

}  // namespace decree::rpc
