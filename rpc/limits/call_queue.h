#pragma once
// Paces the start of new calls, so that no number of calls starves consensus.
//
// Each event loop iteration starts a limited number. The others wait unread, and start round-robin by connection. A
// waiting call keeps one of its connection's HTTP/2 streams, so gRPC's flow control slows a client that sends too much.
// That is better than a rejection, which costs gRPC nearly as much as a response, and which the client would retry.
//
// Not thread-safe.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <unordered_map>

#include "absl/functional/any_invocable.h"

#include "rpc/loop/scheduler.h"

namespace decree::rpc {

class CallQueue {
 public:
  using Start = absl::AnyInvocable<void()>;

  struct Limits {
    size_t per_iteration = 256;
    // Beyond these, a connection's oldest call starts for each that it adds, and meets the port's limit on calls.
    size_t weight = 8192;
    size_t waiting_per_connection = 2048;
  };

  struct Backpressure {
    // No call starts while this is true.
    std::function<bool()> is_congested;
    // While this is true, the connection's calls start only when they are overdue.
    std::function<bool(const std::string& connection)> is_saturated;
  };

  CallQueue(Scheduler& loop, const Limits& limits, Backpressure backpressure);

  // Whether a new call may start without waiting. If so, it counts as started.
  bool TryStart(const std::string& connection);
  // The call is overdue from `due` on, but never passes an older one of its connection. `weight` stands for its
  // memory, and is 1 for a small request.
  void Add(const std::string& connection, Time due, size_t weight, Start start);

  size_t size() const { return size_; }

 private:
  struct Waiting {
    Time due;
    size_t weight;
    Start start;
  };
  using Connections = std::unordered_map<std::string, std::deque<Waiting>>;

  bool MayStart();
  Start TakeOldest(std::deque<Waiting>& calls);
  void StartWaiting();

  Scheduler& loop_;
  const Limits limits_;
  const Backpressure backpressure_;
  Connections connections_;                        // Invariant: each has a call.
  std::deque<Connections::value_type*> rotation_;  // the same, next first
  size_t size_ = 0;
  size_t weight_ = 0;
  uint64_t iteration_ = 0;
  size_t started_ = 0;  // in that iteration
  Timer timer_;
};

}  // namespace decree::rpc
