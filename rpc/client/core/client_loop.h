#pragma once
// The client's thread. It handles finished operations on gRPC's queue in batches, and runs timers.

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <thread>

#include <grpcpp/alarm.h>
#include <grpcpp/completion_queue.h>

#include "paxos/base/time.h"
#include "rpc/common/event.h"

namespace decree::rpc {

class ClientLoop {
 public:
  // `after_batch` is called whenever all ready events, or all due timers, have been handled.
  explicit ClientLoop(std::function<void()> after_batch);
  // Stops. No operation may be pending; remaining timers are dropped.
  ~ClientLoop();
  ClientLoop(const ClientLoop&) = delete;
  ClientLoop& operator=(const ClientLoop&) = delete;

  void Start();

  // These are thread-safe.
  const Clock& clock() const { return clock_; }
  Time Now() const { return clock_.Now(); }
  bool IsOwnThread() const;
  // Runs `action` on the loop's thread at `when` or slightly later.
  void At(Time when, std::function<void()> action);

  // The tag to pass to gRPC with an operation that `event` waits for.
  static void* Tag(Event& event);
  grpc::CompletionQueue* queue() { return &queue_; }

 private:
  // The one that gRPC counts deadlines by.
  class SteadyClock final : public Clock {
   public:
    Time Now() const override { return Time(std::chrono::steady_clock::now().time_since_epoch()); }
  };

  class Wake final : public Event {
   public:
    explicit Wake(ClientLoop& loop) : loop_(loop) {}
    void OnEvent(bool ok) override;

   private:
    ClientLoop& loop_;
  };

  void Run();
  // Waits for events, `until` at most, and handles all that are ready. False when the queue has shut down.
  bool HandleEvents(Time until);
  // Runs the actions that are due; returns when the next one will be.
  Time RunTimers();

  const std::function<void()> after_batch_;
  SteadyClock clock_;
  grpc::CompletionQueue queue_;

  std::mutex mutex_;
  std::multimap<Time, std::function<void()>> timers_;
  // When the thread will wake by itself; setting an earlier timer must wake it. Time::min() while it is awake.
  Time sleeps_until_ = Time::min();
  bool is_waking_ = false;

  Wake wake_{*this};
  std::unique_ptr<grpc::Alarm> alarm_;
  std::thread thread_;  // Last: it uses all of the above.
};

}  // namespace decree::rpc
