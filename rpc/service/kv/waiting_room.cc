#include "rpc/service/kv/waiting_room.h"

#include <algorithm>
#include <utility>

namespace decree::rpc {
namespace {

// The answer is given before the caller's deadline by this part of the time left, but not more than a limit.
constexpr int kMarginShare = 20;
constexpr Duration kMarginMax = Milliseconds(50);
// Some changes come without a change of leader: the connection to the leader is established, or a new leader becomes
// ready.
constexpr Duration kRetryAfter = Milliseconds(10);

}  // namespace

WaitingRoom::WaitingRoom(Scheduler& loop, Duration patience)
    : loop_(loop), patience_(patience), retry_timer_(loop.timers(), [this] { TryAll(); }) {}

void WaitingRoom::Enter(std::function<void()> try_again) {
  waiting_.push_back(std::move(try_again));
  if (!retry_timer_.is_set()) retry_timer_.Set(loop_.Now() + kRetryAfter);
}

void WaitingRoom::TryAll() {
  // A request that has to wait longer enters again.
  for (const auto& try_again : std::exchange(waiting_, {})) try_again();
  // Thousands may wait through an outage, and must not keep the node from its election.
  if (!waiting_.empty()) retry_timer_.Set(loop_.Now() + kRetryAfter * (1 + std::ssize(waiting_) / 1000));
}

Time AnswerBy(Time now, Duration time_left) {
  return now + time_left - std::min<Duration>(time_left / kMarginShare, kMarginMax);
}

}  // namespace decree::rpc
