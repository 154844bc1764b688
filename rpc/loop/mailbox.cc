#include "rpc/loop/mailbox.h"

#include <iterator>

namespace decree::rpc {

void Mailbox::Flush() {
  if (unsent_.empty()) return;
  {
    const std::lock_guard lock(mutex_);
    if (!sent_.empty()) {
      sent_.insert(sent_.end(), std::make_move_iterator(unsent_.begin()), std::make_move_iterator(unsent_.end()));
      unsent_.clear();
      return;
    }
    sent_.swap(unsent_);
  }
  alarm_.Set(receiver_.alarm_queue(), gpr_inf_past(GPR_CLOCK_MONOTONIC), receiver_.Tag(*this));
}

void Mailbox::OnEvent(bool /*ok*/) {
  {
    const std::lock_guard lock(mutex_);
    running_.swap(sent_);
  }
  for (Task& task : running_) std::exchange(task, nullptr)();
  receiver_.handled_ += running_.size();
  completed_.fetch_add(running_.size(), std::memory_order_relaxed);
  running_.clear();
}

}  // namespace decree::rpc
