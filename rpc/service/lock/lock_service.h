#pragma once
// Fair locks and elections, on ordinary keys and leases; coordination.proto has the layout. Acquiring a free lock takes
// one write and one linearizable read, and a release wakes only the next waiter.
//
// Not thread-safe.

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "decree/v1/coordination.pb.h"
#include "rpc/service/lease/lease_service.h"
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
  LockService(Scheduler& loop, KvService& kv, WatchService& watches, LeaseService& leases);
  ~LockService();

  // `caller` is a `DetachedCaller`. Calls one of the callbacks once, possibly before it returns.
  Cancel Acquire(const AnyCallPtr& caller, v1::AcquireRequest request, OnAcquired on_acquired,
                 const OnFailure& on_failure);
  // Reports the present holder and each change, until a failure.
  Cancel Observe(const AnyCallPtr& caller, const std::string& name, OnHolder on_holder, const OnFailure& on_failure);

  // Call it after each turn of the node.
  void AfterTurn();

  size_t waiters() const { return waiters_; }

 private:
  class Waiter;
  class Observer;

  // Why a new call is rejected.
  std::optional<Failure> FindObstacle(const Requester& caller, const std::string& name) const;
  // Why an open call must go to another node. It would otherwise not learn that it holds the lock, and block it.
  std::optional<Failure> WhyLeave(const Requester& caller) const;
  void RetryLater(std::function<void()> retry);
  // Sets `queue` and subscribes the listener to it.
  void Join(const AnyCallPtr& caller, const std::string& name, const std::string& key, LockQueue::ListenerPtr listener,
            std::shared_ptr<LockQueue>& queue);
  void Leave(const std::string& name, const std::string& key, const LockQueue::Listener& listener);
  void FillHeaderAt(uint64_t revision, v1::ResponseHeader& header) const;
  // Drops the queues without listeners.
  void Sweep();

  Scheduler& loop_;
  KvService& kv_;
  WatchService& watches_;
  LeaseService& leases_;
  std::map<std::string, std::shared_ptr<LockQueue>> queues_;  // by name
  size_t queue_bytes_ = 0;
  size_t waiters_ = 0;
  Timer sweep_timer_;
  std::vector<std::function<void()>> retries_;
  Timer retry_timer_;
};

}  // namespace decree::rpc
