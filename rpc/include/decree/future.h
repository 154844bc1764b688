#pragma once
// Requests that are under way: a handle to cancel one by, and a future for its result.

#include <chrono>
#include <coroutine>
#include <cstdint>
#include <memory>
#include <utility>

#include "decree/result.h"

namespace decree {
namespace rpc {
class ClientCore;
}

// Thread-safe. It may outlive its request and its client, and dropping it cancels nothing.
class CallHandle {
 public:
  CallHandle() = default;
  CallHandle(std::weak_ptr<rpc::ClientCore> core, uint64_t id) : core_(std::move(core)), id_(id) {}

  // Ends the request soon with kCancelled, unless its answer comes first. A write that was sent may still be carried
  // out: see `CallStatus::may_have_happened`.
  void Cancel() const;

 private:
  std::weak_ptr<rpc::ClientCore> core_;
  uint64_t id_ = 0;
};

namespace internal {

// Happens once, and lets one other thread or one coroutine wait for that.
class Completion {
 public:
  Completion();
  ~Completion();

  void Complete();
  // An error where waiting would never end: in a callback, or in a process that was forked meanwhile.
  absl::StatusOr<bool> WaitFor(std::chrono::nanoseconds time) const;
  // False if there is nothing to wait for.
  bool ResumeWhenComplete(std::coroutine_handle<> coroutine);

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace internal

// For one thread at a time. It may outlive its client, and dropping it cancels nothing.
//
// `co_await` yields what `Get` would return. The coroutine goes on as a callback does, on the client's thread, and must
// not be destroyed while it waits.
template <typename Response>
class Future {
 public:
  // Waits for the result, which comes by the request's deadline, and takes it. kFailedPrecondition if it was taken
  // before, or if this is a callback and the result is not there yet.
  Result<Response> Get() {
    if (shared_ == nullptr) return absl::FailedPreconditionError("the future has no result, or it was taken before");
    const absl::StatusOr<bool> waited = shared_->done.WaitFor(std::chrono::nanoseconds::max());
    if (!waited.ok()) return waited.status();
    return std::move(std::exchange(shared_, nullptr)->result);
  }
  // Waits so long at most. True if `Get` would not block.
  bool WaitFor(std::chrono::nanoseconds time) const {
    return shared_ == nullptr || shared_->done.WaitFor(time).value_or(true);
  }
  void Cancel() const { handle_.Cancel(); }

  bool await_ready() const { return WaitFor(std::chrono::nanoseconds::zero()); }
  bool await_suspend(std::coroutine_handle<> coroutine) { return shared_->done.ResumeWhenComplete(coroutine); }
  Result<Response> await_resume() { return Get(); }

 private:
  friend class Client;

  struct Shared {
    internal::Completion done;
    Result<Response> result;
  };

  // `start` is given the callback for the request.
  template <typename Start>
  static Future Of(const Start& start) {
    Future future;
    future.shared_ = std::make_shared<Shared>();
    future.handle_ = start([shared = future.shared_](Result<Response> result) {
      shared->result = std::move(result);
      shared->done.Complete();
    });
    return future;
  }

  std::shared_ptr<Shared> shared_;
  CallHandle handle_;
};

}  // namespace decree
