#include "decree/future.h"

#include <condition_variable>
#include <mutex>

#include "rpc/client/core/client_core.h"
#include "rpc/client/core/process_state.h"

namespace decree {

void CallHandle::Cancel() const {
  const std::shared_ptr<rpc::ClientCore> core = core_.lock();
  if (core != nullptr) core->Cancel(id_);
}

namespace internal {

struct Completion::State {
  const uint32_t fork_count = rpc::ForkCount();
  std::mutex mutex;
  std::condition_variable completed;
  bool is_complete = false;
  std::coroutine_handle<> coroutine;
};

Completion::Completion() : state_(std::make_unique<State>()) {}

Completion::~Completion() {
  // Destroying the condition would wait for threads that this process does not have.
  if (state_->fork_count != rpc::ForkCount()) static_cast<void>(state_.release());
}

void Completion::Complete() {
  std::unique_lock lock(state_->mutex);
  state_->is_complete = true;
  const std::coroutine_handle<> coroutine = state_->coroutine;
  lock.unlock();
  state_->completed.notify_all();
  if (coroutine) coroutine.resume();
}

absl::StatusOr<bool> Completion::WaitFor(std::chrono::nanoseconds time) const {
  if (state_->fork_count != rpc::ForkCount()) return rpc::ForkedError();
  std::unique_lock lock(state_->mutex);
  if (state_->is_complete || time <= Duration::zero()) return state_->is_complete;
  if (rpc::IsCallbackThread()) return rpc::WouldBlockError();
  const auto is_complete = [this] { return state_->is_complete; };
  if (time < rpc::kTimeoutMax) return state_->completed.wait_for(lock, time, is_complete);
  state_->completed.wait(lock, is_complete);
  return true;
}

bool Completion::ResumeWhenComplete(std::coroutine_handle<> coroutine) {
  const std::lock_guard lock(state_->mutex);
  if (!state_->is_complete) state_->coroutine = coroutine;
  return !state_->is_complete;
}

}  // namespace internal
}  // namespace decree
