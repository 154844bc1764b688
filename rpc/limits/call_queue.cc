#include "rpc/limits/call_queue.h"

#include <utility>
#include <vector>

namespace decree::rpc {
namespace {

// Shorter than the work that is under way when backpressure holds calls back.
constexpr Duration kBackpressurePause = Milliseconds(1);

}  // namespace

CallQueue::CallQueue(Scheduler& loop, const Limits& limits, Backpressure backpressure)
    : loop_(loop),
      limits_(limits),
      backpressure_(std::move(backpressure)),
      timer_(loop.timers(), [this] { StartWaiting(); }) {}

bool CallQueue::MayStart() {
  if (std::exchange(iteration_, loop_.iteration()) != loop_.iteration()) started_ = 0;
  return started_ < limits_.per_iteration && !backpressure_.is_congested();
}

bool CallQueue::TryStart(const std::string& connection) {
  if (size_ > 0 || !MayStart() || backpressure_.is_saturated(connection)) return false;
  ++started_;
  return true;
}

void CallQueue::Add(const std::string& connection, Time due, size_t weight, Start start) {
  const auto [entry, is_new] = connections_.try_emplace(connection);
  std::deque<Waiting>& calls = entry->second;
  calls.push_back({.due = due, .weight = weight, .start = std::move(start)});
  ++size_;
  weight_ += weight;
  if (weight_ > limits_.weight || calls.size() > limits_.waiting_per_connection) {
    Start oldest = TakeOldest(calls);
    if (is_new) connections_.erase(entry);
    return oldest();
  }
  if (is_new) rotation_.push_back(&*entry);
  if (is_new || !timer_.is_set()) timer_.Set(loop_.RoughlyNow());
}

CallQueue::Start CallQueue::TakeOldest(std::deque<Waiting>& calls) {
  Waiting oldest = std::move(calls.front());
  calls.pop_front();
  --size_;
  weight_ -= oldest.weight;
  return std::move(oldest.start);
}

void CallQueue::StartWaiting() {
  const Time now = loop_.Now();
  std::vector<Connections::value_type*> saturated;
  while (!rotation_.empty() && MayStart()) {
    Connections::value_type* const next = rotation_.front();
    auto& [connection, calls] = *next;
    rotation_.pop_front();
    if (now < calls.front().due && backpressure_.is_saturated(connection)) {
      saturated.push_back(next);
      continue;
    }
    Start start = TakeOldest(calls);
    calls.empty() ? static_cast<void>(connections_.erase(connections_.find(connection))) : rotation_.push_back(next);
    ++started_;
    start();
  }
  // They keep their places in the rotation.
  rotation_.insert(rotation_.begin(), saturated.begin(), saturated.end());
  // Strictly later than now, or the timer would run again in this iteration.
  if (size_ > 0) timer_.Set(loop_.Now() + (started_ < limits_.per_iteration ? kBackpressurePause : Duration(1)));
}

}  // namespace decree::rpc
