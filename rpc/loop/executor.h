#pragma once
// Runs blocking work outside the event loop.

#include <functional>

namespace decree::rpc {

class Executor {
 public:
  virtual ~Executor() = default;

  // Runs `work`, possibly on another thread, and later `done` in the loop. Work starts in the order of the calls. Each
  // function is destroyed where it ran. Call it on the loop's thread.
  virtual void Run(std::function<void()> work, std::function<void()> done) = 0;
};

}  // namespace decree::rpc
