#pragma once
// Threads for slow work on files, so that the loop, and with it the node, can go on meanwhile.

#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

#include "rpc/loop/event_loop.h"
#include "rpc/loop/executor.h"

namespace decree::rpc {

// For reads: disks do many at once in little more time than one.
inline constexpr size_t kReadThreads = 8;

class BackgroundThreads final : public Executor {
 public:
  BackgroundThreads(EventLoop& loop, const char* name, size_t count = 1);
  // All `done` callbacks must have run.
  ~BackgroundThreads() override;
  BackgroundThreads(const BackgroundThreads&) = delete;
  BackgroundThreads& operator=(const BackgroundThreads&) = delete;

  void Run(std::function<void()> work, std::function<void()> done) override;
  // The same, but waits up to `wait` for the work. Returns true if it has ended by then, and `done` is then not called.
  bool RunAndWait(std::function<void()> work, std::function<void()> done, Duration wait);

 private:
  class Task;

  void Enqueue(std::shared_ptr<Task> task);
  void Main();

  EventLoop& loop_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<std::shared_ptr<Task>> waiting_;
  bool is_ending_ = false;
  std::vector<std::thread> threads_;  // Last: they use all of the above.
};

}  // namespace decree::rpc
