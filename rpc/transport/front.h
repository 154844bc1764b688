#pragma once
// The thread that does gRPC's work for some of a port's calls: TLS, HTTP/2, parsing and serialisation. That is a front
// thread with a completion queue of its own, or else the node's event loop.
//
// The loop makes every decision in both cases. The two exchange tasks, which run immediately if there is no thread.

#include <cstddef>
#include <memory>
#include <string>
#include <thread>
#include <utility>

#include "rpc/loop/event_loop.h"
#include "rpc/loop/mailbox.h"

namespace decree::rpc {

class Front {
 public:
  // Without a thread. `loop` must outlive the front.
  explicit Front(EventLoop& loop) : loop_(loop) {}
  // Starts a thread that waits at `queue`.
  Front(EventLoop& loop, std::unique_ptr<grpc::ServerCompletionQueue> queue, const std::string& name);
  // Runs the remaining tasks, and joins the thread. All its calls must be gone.
  ~Front();
  Front(const Front&) = delete;
  Front& operator=(const Front&) = delete;

  bool has_thread() const { return thread_ != nullptr; }
  EventLoop& loop() { return loop_; }
  // Where gRPC's operations complete.
  EventLoop& events() { return has_thread() ? thread_->events : loop_; }

  // For the loop: has the front run the task.
  template <typename Task>
  void Run(Task task) {
    has_thread() ? thread_->from_loop.Post(std::move(task)) : task();
  }
  // For the front: has the loop run the task.
  template <typename Task>
  void Report(Task task) {
    has_thread() ? thread_->to_loop.Post(std::move(task)) : task();
  }
  // For the loop: the number of tasks that the front has yet to run.
  size_t backlog() const { return has_thread() ? thread_->from_loop.backlog() : 0; }

 private:
  struct Thread {
    Thread(EventLoop& loop, std::unique_ptr<grpc::ServerCompletionQueue> queue);

    EventLoop events;
    Mailbox from_loop;
    Mailbox to_loop;
    bool is_stopping = false;
    std::thread thread;
  };

  EventLoop& loop_;
  const std::unique_ptr<Thread> thread_;
};

}  // namespace decree::rpc
