#pragma once
// Fair locks and elections, on ordinary keys and leases; coordination.proto has the layout. Acquiring a free lock takes
// one write, and a release wakes only the next waiter.
//
// Not thread-safe.

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "decree/v1/coordination.pb.h"
#include "rpc/service/lock/lock_queue.h"
#include "rpc/service/sub_call.h"

namespace decree::rpc {

class LockService {
 public:
  // Says that the client has gone; no callback follows. Does nothing once the operation has ended.
  using Cancel = std::function<void()>;
  using OnAcquired = std::function<void(const v1::AcquireResponse&)>;
  using OnHolder = std::function<void(const v1::ObserveResponse&)>;

  // All references must outlive the service.
  LockService(Scheduler& loop, KvService& kv, WatchService& watches)
      : loop_(loop), kv_(kv), watches_(watches), sweep_timer_(loop.timers(), [this] { Sweep(); }) {}
  ~LockService();

  // `caller` is a `DetachedCaller`. Calls one of the callbacks once, possibly before it returns.
  Cancel Acquire(const AnyCallPtr& caller, v1::AcquireRequest request, OnAcquired on_acquired,
                 const OnFailure& on_failure);
  // Reports the present holder and each change, until a failure.
  Cancel Observe(const AnyCallPtr& caller, const std::string& name, OnHolder on_holder, const OnFailure& on_failure);

  size_t waiters() const { return waiters_; }

 private:
  class Waiter;
  class Observer;

  std::optional<Failure> FindObstacle(const std::string& name) const;
  // Sets `queue` and subscribes the listener to it.
  void Join(const AnyCallPtr& caller, const std::string& name, const std::string& key, LockQueue::ListenerPtr listener,
            std::shared_ptr<LockQueue>& queue);
  void Leave(const std::string& name, const std::string& key, const LockQueue::Listener& listener);
  void FillHeaderOf(const LockQueue& queue, v1::ResponseHeader& header) const;
  // Drops the queues without listeners.
  void Sweep();

  Scheduler& loop_;
  KvService& kv_;
  WatchService& watches_;
  std::map<std::string, std::shared_ptr<LockQueue>> queues_;  // by name
  size_t queue_bytes_ = 0;
  size_t waiters_ = 0;
  Timer sweep_timer_;
};

}  // namespace decree::rpc
