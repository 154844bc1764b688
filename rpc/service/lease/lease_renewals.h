#pragma once
// Combines the renewals of all clients of this node into one log command at a time.
//
// Not thread-safe.

#include <deque>
#include <vector>

#include "decree/v1/coordination.pb.h"
#include "rpc/service/kv/kv_service.h"

namespace decree::rpc {

using RenewCall = CallPtr<v1::RenewLeasesRequest, v1::RenewLeasesResponse>;

class LeaseRenewals {
 public:
  static constexpr int kLeasesPerCallMax = 1000;

  // Both references must outlive this object.
  LeaseRenewals(Scheduler& loop, KvService& kv)
      : loop_(loop), kv_(kv), timer_(loop.timers(), [this] { SendBatch(); }) {}

  // The call needs no place in admission control.
  void Serve(RenewCall call);

 private:
  void Schedule();
  void SendBatch();
  void OnBatchEnd(const WriteEnd& end);

  Scheduler& loop_;
  KvService& kv_;
  std::deque<RenewCall> waiting_;
  std::vector<RenewCall> sent_;
  Time next_batch_at_ = Time::min();
  Timer timer_;
};

}  // namespace decree::rpc
