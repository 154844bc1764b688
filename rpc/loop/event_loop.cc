#include "rpc/loop/event_loop.h"

#include <algorithm>
#include <utility>

#include <glog/logging.h>
#include <grpcpp/server_builder.h>

namespace decree::rpc {
namespace {

// How often the queue must be found empty in a row. An operation that ends at once, like a write that the kernel
// accepts, makes gRPC skip its next look at the sockets; with one of these in every turn it would never look at them.
constexpr int kLooks = 2;
// How often to read further sockets, and how many. gRPC holds all calls that it reads, so more would cost memory.
constexpr Duration kLookAtAllEvery = Milliseconds(20);
constexpr int kSocketsMax = 8;

}  // namespace

// ---- Loop ----

// Only a server builder can make a queue for servers.
EventLoop::EventLoop(const Clock& clock, size_t events_max)
    : Scheduler(clock), queue_(grpc::ServerBuilder().AddCompletionQueue()), events_max_(events_max) {}

EventLoop::~EventLoop() {
  CHECK_EQ(pending(), 0u) << "operations were left behind";
  queue_->Shutdown();
  no_events_.Shutdown();
  void* tag = nullptr;
  bool ok = false;
  while (no_events_.Next(&tag, &ok)) continue;
  while (queue_->Next(&tag, &ok)) LOG(FATAL) << "an event that nobody waits for";
}

size_t EventLoop::Poll(Time until) {
  BeginIteration();
  woke_at_ = kTimeNever;
  // gRPC has its own clock, so convert the deadline to a duration.
  const Time now = Now();
  // Time::min() is a deadline like any other, and too far away to subtract from.
  const Duration wait = until <= now ? Duration::zero() : until == kTimeNever ? std::chrono::hours(1) : until - now;
  const gpr_timespec deadline =
      gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC), gpr_time_from_nanos(wait.count(), GPR_TIMESPAN));
  size_t handled = HandleNext(deadline) ? 1 : 0;
  if (Now() > looked_at_ + kLookAtAllEvery) LookAtSockets();
  for (int looks = 0; looks < kLooks && handled < events_max_;) {
    if (HandleNext(gpr_inf_past(GPR_CLOCK_MONOTONIC))) {
      ++handled;
    } else {
      ++looks;
    }
  }
  if (woke_at_ == kTimeNever) woke_at_ = Now();
  return handled;
}

// gRPC looks at sockets only when it finds no event, and then at one of them. With hundreds of clients, other nodes
// would be heard too late. So now and then this makes gRPC look at more of them.
void EventLoop::LookAtSockets() {
  void* tag = nullptr;
  bool ok = false;
  for (int sockets = 0; sockets < kSocketsMax; ++sockets) {
    CHECK_EQ(no_events_.AsyncNext(&tag, &ok, gpr_inf_past(GPR_CLOCK_MONOTONIC)), grpc::CompletionQueue::TIMEOUT);
  }
  looked_at_ = Now();
}

bool EventLoop::HandleNext(gpr_timespec deadline) {
  void* tag = nullptr;
  bool ok = false;
  if (TakeTag(*queue_, deadline, &tag, &ok) != grpc::CompletionQueue::GOT_EVENT) return false;
  pending_.fetch_sub(1, std::memory_order_relaxed);
  if (woke_at_ == kTimeNever) woke_at_ = Now();
  static_cast<Event*>(tag)->OnEvent(ok);
  return true;
}

// ---- Wakeup ----

Wakeup::Wakeup(EventLoop& loop, std::function<void()> action) : loop_(loop), action_(std::move(action)) {}

void Wakeup::Ring() {
  if (was_rung_.exchange(true)) return;
  alarm_.Set(loop_.queue(), gpr_inf_past(GPR_CLOCK_MONOTONIC), loop_.Tag(*this));
}

void Wakeup::OnEvent(bool) { action_(); }

}  // namespace decree::rpc
