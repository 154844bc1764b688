#include "rpc/server/directory/store_upkeep.h"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace decree::rpc {
namespace {

// How long it waits when there is nothing to do.
constexpr Duration kIdleFor = Seconds(1);

}  // namespace

Duration RestAfter(Duration worked, Duration behind) {
  constexpr int64_t kRest = 3;
  constexpr Duration kNoneFrom = Seconds(10);
  const Duration left = std::max(kNoneFrom - behind, Duration::zero());
  return worked * (kRest * ToMilliseconds(left)) / ToMilliseconds(kNoneFrom);
}

uint64_t MergeGainWanted(Duration quiet) {
  constexpr Duration kQuietFrom = Seconds(3);
  return quiet < kQuietFrom ? 4 * kv::kMergeGainBytesMin : kv::kMergeGainBytesMin;
}

StoreUpkeep::StoreUpkeep(EventLoop& loop, kv::StateMachine& machine)
    : loop_(loop),
      machine_(machine),
      thread_(loop, "upkeep"),
      timer_(loop.timers(), [this] { Go(); }),
      index_timer_(loop.timers(), [this] { LoadIndex(); }),
      behind_since_(loop.Now()),
      removed_at_(loop.Now()) {
  timer_.Set(loop_.Now() + kIdleFor);
  index_timer_.Set(loop_.Now());
}

void StoreUpkeep::LoadIndex() {
  if (is_closing_) return;
  std::function<void()> work = machine_.TakeIndexLoad();
  if (work == nullptr) return index_timer_.Set(loop_.Now() + kIdleFor);
  thread_.Run(std::move(work), [this] {
    machine_.FinishIndexLoad();
    index_timer_.Set(loop_.Now());
  });
}

void StoreUpkeep::Go() {
  if (is_closing_) return;
  std::function<void()> work = machine_.TakeRemoval();
  if (work != nullptr) {
    removed_at_ = loop_.Now();
  } else {
    behind_since_ = loop_.Now();
    work = machine_.TakeMerge(MergeGainWanted(loop_.Now() - removed_at_));
  }
  if (work == nullptr) return timer_.Set(loop_.Now() + kIdleFor);
  thread_.Run(std::move(work), [this, began = loop_.Now()] {
    const Time now = loop_.Now();
    timer_.Set(now + RestAfter(now - began, now - behind_since_));
  });
}

}  // namespace decree::rpc
