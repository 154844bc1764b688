#pragma once
// Keeps the process within its memory limit, as a last resort against clients that get around the other limits.
//
// Each pool of a node is bounded (docs/limits.md, "Memory"), but gRPC also takes memory that it does not count. So
// the memory in use is measured. Before it reaches the limit, connections are reset: first the busiest, and if that is
// not enough, all clients'. Clients connect again, and no acknowledged write is lost.
//
// The guard has a thread of its own, because a flood can keep the loop inside gRPC for as long as data arrives.

#include <algorithm>
#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <thread>

#include "paxos/base/time.h"

namespace decree::rpc {

class MemoryGuard {
 public:
  // The distance from the limit at which the guard acts. It covers what arrives before a reset takes effect.
  static constexpr size_t kReserve = 128 << 20;

  // How the guard measures and acts; tests replace these.
  struct Actions {
    // Returns the bytes that the process uses.
    std::function<size_t()> measure = MeasureHeld;
    // Returns free memory to the system, which the allocator would keep for a while.
    std::function<void()> trim = Trim;
    std::function<void()> reset_busiest;
    std::function<void()> reset_all;
    // Tells the operator.
    std::function<void(const std::string& problem)> note;
  };

  // `bytes_max` is the limit for the whole process, its caches included.
  MemoryGuard(size_t bytes_max, Actions actions);

  // Starts the thread, which calls `Look` and thus the actions until this object is destroyed. `clock` must outlive it.
  void Start(const Clock& clock);
  // Acts if necessary, at most every 20 ms.
  void Look(Time now);

  // The process's resident memory without mapped files; 0 if the system does not tell.
  static size_t MeasureHeld();
  static void Trim();

 private:
  size_t FirstLimit() const { return bytes_max_ - std::min(bytes_max_, kReserve); }
  bool IsSettling(Time now, size_t held) const;
  void Act(Time now, size_t held);

  const size_t bytes_max_;
  const Actions actions_;
  size_t limit_;                     // the guard acts above this
  std::optional<Time> first_reset_;  // when resetting began; empty if memory is below the limit
  Time last_reset_{};
  size_t held_then_ = 0;
  Time looked_at_{};
  std::jthread thread_;  // Last: it uses all of the above.
};

}  // namespace decree::rpc
