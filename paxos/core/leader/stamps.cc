#include "paxos/core/leader/stamps.h"

#include <cstddef>

namespace decree::paxos {
namespace {

// A node that lags by more of them proves less than it could.
constexpr size_t kEchoedMax = 256;

}  // namespace

void EchoedStamps::Add(Time stamp, Slot index) {
  if (!echoed_.empty() && stamp <= echoed_.back().stamp) return;
  while (!echoed_.empty() && (echoed_.back().index >= index || echoed_.size() == kEchoedMax)) echoed_.pop_back();
  echoed_.push_back({.stamp = stamp, .index = index});
}

void EchoedStamps::OnApplied(Slot applied) {
  while (echoed_.size() > 1 && echoed_[1].index <= applied) echoed_.pop_front();
}

std::optional<Time> EchoedStamps::NewestFor(Slot applied) const {
  std::optional<Time> newest;
  for (const Echoed& echoed : echoed_) {
    if (echoed.index > applied) break;
    newest = echoed.stamp;
  }
  return newest;
}

}  // namespace decree::paxos
