#include "rpc/transport/front.h"

#include "paxos/base/thread_name.h"

namespace decree::rpc {
namespace {

// The loop hears of events only after the iteration, so a front keeps those short.
constexpr size_t kEventsMax = 256;

}  // namespace

Front::Thread::Thread(EventLoop& loop, std::unique_ptr<grpc::ServerCompletionQueue> queue)
    : events(loop.clock(), std::move(queue), kEventsMax), from_loop(events), to_loop(loop) {
  loop.AddOutbox(from_loop);
  events.AddOutbox(to_loop);
}

Front::Front(EventLoop& loop, std::unique_ptr<grpc::ServerCompletionQueue> queue, const std::string& name)
    : loop_(loop), thread_(std::make_unique<Thread>(loop, std::move(queue))) {
  thread_->thread = std::thread([&own = *thread_, name] {
    NameThread(name);
    while (!own.is_stopping) own.events.Poll(kTimeNever);
  });
}

Front::~Front() {
  if (!has_thread()) return;
  Run([&own = *thread_] { own.is_stopping = true; });
  thread_->from_loop.Flush();
  thread_->thread.join();
  loop_.RemoveOutbox(thread_->from_loop);
}

}  // namespace decree::rpc
