#include "rpc/loop/event_loop.h"

#include <algorithm>
#include <thread>
#include <utility>

#include <glog/logging.h>
#include <grpc/grpc.h>
#include <grpcpp/server_builder.h>

#include "paxos/base/thread_name.h"
#include "rpc/loop/mailbox.h"

namespace decree::rpc {
namespace {

// How often the queue must be found empty in a row. An operation that ends at once, like a write that the kernel
// accepts, makes gRPC skip its next look at the sockets; with one of these in every turn it would never look at them.
constexpr int kLooks = 2;
// How often to read further sockets, and how many. gRPC holds all calls that it reads, so more would cost memory.
constexpr Duration kLookAtAllEvery = Milliseconds(20);
constexpr int kSocketsMax = 8;

std::unique_ptr<grpc::CompletionQueue> NewNonPollingQueue() {
  const grpc_completion_queue_attributes attributes{GRPC_CQ_CURRENT_VERSION, GRPC_CQ_NEXT, GRPC_CQ_NON_POLLING,
                                                    nullptr};
  return std::make_unique<grpc::CompletionQueue>(
      grpc_completion_queue_create(grpc_completion_queue_factory_lookup(&attributes), &attributes, nullptr));
}

}  // namespace

// ---- Loop ----

struct EventLoop::Relay {
  explicit Relay(EventLoop& loop) : mailbox(loop) {}

  Mailbox mailbox;
  std::jthread thread;
};

// Only a server builder can make a queue for servers.
EventLoop::EventLoop(const Clock& clock, size_t events_max)
    : EventLoop(clock, grpc::ServerBuilder().AddCompletionQueue(), events_max) {}

EventLoop::EventLoop(const Clock& clock, std::unique_ptr<grpc::ServerCompletionQueue> queue, size_t events_max)
    : Scheduler(clock), queue_(std::move(queue)), events_max_(events_max) {}

EventLoop::~EventLoop() {
  CHECK_EQ(pending(), 0u) << "operations were left behind";
  queue_->Shutdown();
  no_events_.Shutdown();
  relay_ = nullptr;
  void* tag = nullptr;
  bool ok = false;
  while (no_events_.Next(&tag, &ok)) continue;
  while (queue_->Next(&tag, &ok)) LOG(FATAL) << "an unexpected completion queue event";
}

void EventLoop::PollOnThread(const char* name) {
  relayed_queue_ = NewNonPollingQueue();
  relay_ = std::make_unique<Relay>(*this);
  relay_->thread = std::jthread([this, name, &mailbox = relay_->mailbox, &relayed = *relayed_queue_] {
    NameThread(name);
    void* tag = nullptr;
    bool ok = false;
    while (TakeTag(*queue_, gpr_inf_future(GPR_CLOCK_MONOTONIC), &tag, &ok) == grpc::CompletionQueue::GOT_EVENT) {
      mailbox.Post([this, event = static_cast<Event*>(tag), ok] {
        EndExpected();
        event->OnEvent(ok);
      });
      mailbox.Flush();
    }
    relayed.Shutdown();
  });
}

size_t EventLoop::Poll(Time until) {
  BeginIteration();
  FlushMail();
  woke_at_ = kTimeNever;
  // gRPC has its own clock, so convert the deadline to a duration.
  const Time now = Now();
  // Time::min() is a deadline like any other, and too far away to subtract from.
  const Duration wait = until <= now ? Duration::zero() : until == kTimeNever ? std::chrono::hours(1) : until - now;
  const gpr_timespec deadline =
      gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC), gpr_time_from_nanos(wait.count(), GPR_TIMESPAN));
  handled_ = 0;
  HandleNext(deadline);
  const bool reads_sockets = relay_ == nullptr;
  if (reads_sockets && Now() > looked_at_ + kLookAtAllEvery) LookAtSockets();
  for (int looks = 0; looks < (reads_sockets ? kLooks : 1) && handled_ < events_max_;) {
    if (!HandleNext(gpr_inf_past(GPR_CLOCK_MONOTONIC))) ++looks;
  }
  if (woke_at_ == kTimeNever) woke_at_ = Now();
  FlushMail();
  return handled_;
}

void EventLoop::Defer(Event& event) {
  ExpectTag();
  deferred_.push_back(&event);
}

void EventLoop::FlushMail() {
  for (Mailbox* const outbox : outboxes_) outbox->Flush();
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
  bool ok = true;
  if (!deferred_.empty()) {
    tag = deferred_.front();
    deferred_.pop_front();
  } else if (TakeTag(*alarm_queue(), deadline, &tag, &ok) != grpc::CompletionQueue::GOT_EVENT) {
    return false;
  }
  EndExpected();
  ++handled_;
  if (woke_at_ == kTimeNever) woke_at_ = Now();
  static_cast<Event*>(tag)->OnEvent(ok);
  return true;
}

// ---- Wakeup ----

Wakeup::Wakeup(EventLoop& loop, std::function<void()> action) : loop_(loop), action_(std::move(action)) {}

void Wakeup::Ring() {
  if (was_rung_.exchange(true)) return;
  alarm_.Set(loop_.alarm_queue(), gpr_inf_past(GPR_CLOCK_MONOTONIC), loop_.Tag(*this));
}

void Wakeup::OnEvent(bool) { action_(); }

}  // namespace decree::rpc
