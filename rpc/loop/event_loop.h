#pragma once
// Waits at a gRPC completion queue, and runs timers. A node has one such loop, and each front thread has another.
//
// Servers' and clients' calls share the queue, so that a request, the messages that it causes, and its answer need no
// change of threads. An operation is started with the tag `Tag(event)`; `Poll` then runs the event exactly once,
// however the operation ends.
//
// For the loop's thread, except where it says otherwise.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include <grpcpp/alarm.h>
#include <grpcpp/completion_queue.h>

#include "paxos/base/time.h"
#include "rpc/common/event.h"
#include "rpc/common/tag_order.h"
#include "rpc/loop/scheduler.h"

namespace decree::rpc {

class Mailbox;

class EventLoop : public Scheduler {
 public:
  // The most events in one turn, so that the node gets its own turn however fast requests come.
  static constexpr size_t kEventsMax = 4096;
  explicit EventLoop(const Clock& clock, size_t events_max = kEventsMax);
  // Waits at a queue that a server builder has made.
  EventLoop(const Clock& clock, std::unique_ptr<grpc::ServerCompletionQueue> queue, size_t events_max);
  // All operations must have ended.
  ~EventLoop();

  // gRPC lets a thread that waits at `queue` read any socket of the process. This starts a thread that waits there
  // instead and passes the events on, so that the loop reads none. Call it before the loop is used.
  void PollOnThread(const char* name);

  // For the operations of calls.
  grpc::ServerCompletionQueue* queue() { return queue_.get(); }
  // For alarms, which reach the loop directly.
  grpc::CompletionQueue* alarm_queue() { return relayed_queue_ == nullptr ? queue_.get() : relayed_queue_.get(); }

  // The tag to pass to one operation.
  void* Tag(Event& event) {
    ExpectTag();
    return ExpectedTag(event);
  }
  // `Tag` in two steps, for an operation that another thread starts: first the loop expects it, then any thread takes
  // the tag.
  void ExpectTag() { pending_.fetch_add(1, std::memory_order_relaxed); }
  void* ExpectedTag(Event& event) { return GiveTag(&event); }
  // Ends an expected operation that has taken no tag.
  void EndExpected() { pending_.fetch_sub(1, std::memory_order_relaxed); }
  // Runs the event in the present `Poll`, or else in the next, which then does not wait.
  void Defer(Event& event);
  // The number of operations that have not ended.
  size_t pending() const { return pending_.load(std::memory_order_relaxed); }

  // Waits for an event, until `until` at most. Then handles it together with all others that are ready, because what
  // has gathered makes one batch. Returns how many there were.
  size_t Poll(Time until);
  // Has this loop flush a mailbox to which it posts, until `RemoveOutbox`.
  void AddOutbox(Mailbox& outbox) { outboxes_.push_back(&outbox); }
  void RemoveOutbox(Mailbox& outbox) { std::erase(outboxes_, &outbox); }
  // Flushes those mailboxes. `Poll` does so before it waits and before it returns.
  void FlushMail();
  // When the last `Poll` had its first event, or ended without one.
  Time woke_at() const { return woke_at_; }

 private:
  friend class Mailbox;

  struct Relay;

  bool HandleNext(gpr_timespec deadline);
  void LookAtSockets();

  const std::unique_ptr<grpc::ServerCompletionQueue> queue_;
  grpc::CompletionQueue no_events_;                       // always empty; polling it makes gRPC look at the sockets
  std::unique_ptr<grpc::CompletionQueue> relayed_queue_;  // With `relay_`, the loop waits here.
  std::unique_ptr<Relay> relay_;
  std::deque<Event*> deferred_;
  std::vector<Mailbox*> outboxes_;
  size_t handled_ = 0;  // in the present `Poll`
  const size_t events_max_;
  Time woke_at_ = kTimeNever;
  Time looked_at_;  // when all sockets were last looked at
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
