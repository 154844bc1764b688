#include "rpc/loop/background_threads.h"

#include <utility>

#include <glog/logging.h>
#include <grpc/support/time.h>
#include <grpcpp/alarm.h>

#include "paxos/base/thread_name.h"

namespace decree::rpc {

class BackgroundThreads::Task final : public Event {
 public:
  Task(EventLoop& loop, std::function<void()> work, std::function<void()> done, bool is_awaited = false)
      : loop_(loop), work_(std::move(work)), done_(std::move(done)), is_awaited_(is_awaited) {}

  // Returns false if the work has not ended in time. Its end is then an event of the loop.
  bool Await(std::shared_ptr<Task> self, Duration wait) {
    std::unique_lock lock(mutex_);
    is_awaited_ = ended_.wait_for(lock, wait, [this] { return has_ended_; });
    is_awaited_ ? void(done_ = nullptr) : Enter(std::move(self));
    return is_awaited_;
  }

  // Makes the loop wait for the event.
  void Enter(std::shared_ptr<Task> self) {
    self_ = std::move(self);
    loop_.ExpectTag();
  }
  // Runs on the thread.
  void Work() {
    work_();
    work_ = nullptr;
    std::unique_lock lock(mutex_);
    has_ended_ = true;
    const bool is_awaited = is_awaited_;
    lock.unlock();
    if (is_awaited) return ended_.notify_one();
    alarm_.Set(loop_.alarm_queue(), gpr_inf_past(GPR_CLOCK_MONOTONIC), loop_.ExpectedTag(*this));
  }
  void OnEvent(bool) override {
    const std::shared_ptr<Task> keep = std::move(self_);
    // The thread may be the last to release the task, but must not be the last to release what `done` refers to.
    std::exchange(done_, nullptr)();
  }

 private:
  EventLoop& loop_;
  std::function<void()> work_;
  std::function<void()> done_;
  grpc::Alarm alarm_;
  std::shared_ptr<Task> self_;
  std::mutex mutex_;
  std::condition_variable ended_;
  bool is_awaited_;
  bool has_ended_ = false;
};

BackgroundThreads::BackgroundThreads(EventLoop& loop, const char* name, size_t count) : loop_(loop) {
  for (size_t i = 0; i < count; ++i) {
    threads_.emplace_back([this, name] {
      NameThread(name);
      Main();
    });
  }
}

BackgroundThreads::~BackgroundThreads() {
  {
    const std::lock_guard lock(mutex_);
    CHECK(waiting_.empty()) << "work was left behind";
    is_ending_ = true;
  }
  changed_.notify_all();
  for (std::thread& thread : threads_) thread.join();
}

void BackgroundThreads::Run(std::function<void()> work, std::function<void()> done) {
  auto task = std::make_shared<Task>(loop_, std::move(work), std::move(done));
  task->Enter(task);
  Enqueue(std::move(task));
}

bool BackgroundThreads::RunAndWait(std::function<void()> work, std::function<void()> done, Duration wait) {
  const auto task = std::make_shared<Task>(loop_, std::move(work), std::move(done), /*is_awaited=*/true);
  Enqueue(task);
  return task->Await(task, wait);
}

void BackgroundThreads::Enqueue(std::shared_ptr<Task> task) {
  {
    const std::lock_guard lock(mutex_);
    waiting_.push_back(std::move(task));
  }
  changed_.notify_one();
}

void BackgroundThreads::Main() {
  while (true) {
    std::shared_ptr<Task> task;
    {
      std::unique_lock lock(mutex_);
      changed_.wait(lock, [this] { return is_ending_ || !waiting_.empty(); });
      if (waiting_.empty()) return;
      task = std::move(waiting_.front());
      waiting_.pop_front();
    }
    task->Work();
  }
}

}  // namespace decree::rpc
