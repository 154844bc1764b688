#pragma once
// Lets requests wait until leadership changes, or for a moment.

#include <functional>
#include <vector>

#include "rpc/loop/scheduler.h"

namespace decree::rpc {

class WaitingRoom {
 public:
  // `patience` is the time that a change of leader may take.
  WaitingRoom(Scheduler& loop, Duration patience);

  // Calls `try_again` once, later.
  void Enter(std::function<void()> try_again);
  // Lets all waiting requests try again.
  void TryAll();

  Duration patience() const { return patience_; }

 private:
  Scheduler& loop_;
  const Duration patience_;
  std::vector<std::function<void()>> waiting_;
  Timer retry_timer_;
};

// When to answer a request whose caller will wait for `time_left`: slightly earlier, so that the caller still learns
// the reason.
Time AnswerBy(Time now, Duration time_left);

}  // namespace decree::rpc
