#pragma once
// Carries tasks from one thread to an event loop, in order. A whole batch shares one lock and one wake-up.
//
// The mailbox has no limit of its own; a sender that could outrun the receiver watches `backlog`.

#include <atomic>
#include <cstddef>
#include <mutex>
#include <utility>
#include <vector>

#include <grpcpp/alarm.h>

#include "absl/functional/any_invocable.h"

#include "rpc/loop/event_loop.h"

namespace decree::rpc {

class Mailbox final : private Event {
 public:
  using Task = absl::AnyInvocable<void()>;

  // `receiver` must outlive the mailbox.
  explicit Mailbox(EventLoop& receiver) : receiver_(receiver) {}
  Mailbox(const Mailbox&) = delete;
  Mailbox& operator=(const Mailbox&) = delete;

  // These three are for the sender's thread.

  // The receiver runs and destroys the task after the next `Flush`.
  void Post(Task task) {
    unsent_.push_back(std::move(task));
    ++posted_;
  }
  void Flush();
  // The number of tasks that were posted and have not run.
  size_t backlog() const { return posted_ - completed_.load(std::memory_order_relaxed); }

 private:
  static constexpr size_t kCacheLineBytes = 64;

  void OnEvent(bool ok) override;

  EventLoop& receiver_;
  std::vector<Task> unsent_;
  size_t posted_ = 0;
  grpc::Alarm alarm_;

  alignas(kCacheLineBytes) std::mutex mutex_;
  std::vector<Task> sent_;  // Guarded by `mutex_`. Invariant: while it has tasks, the receiver has an event coming.
  std::atomic<size_t> completed_{0};

  alignas(kCacheLineBytes) std::vector<Task> running_;
};

}  // namespace decree::rpc
