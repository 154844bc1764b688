#pragma once
// Serves the lease calls of coordination.proto, and expires leases while this node leads.
//
// Not thread-safe.

#include <functional>
#include <utility>

#include "decree/v1/coordination.pb.h"
#include "rpc/service/kv/kv_service.h"
#include "rpc/service/lease/lease_expiry.h"
#include "rpc/service/lease/lease_renewals.h"

namespace decree::rpc {

class LeaseService {
 public:
  // All references must outlive the service.
  LeaseService(Scheduler& loop, paxos::Node& node, kv::StateMachine& machine, KvService& kv, Executor& reads)
      : loop_(loop),
        machine_(machine),
        kv_(kv),
        reads_(reads),
        renewals_(loop, kv),
        expiry_(loop, node, machine, kv.leadership()) {}

  void Serve(CallPtr<v1::GrantLeaseRequest, v1::GrantLeaseResponse> call) { kv_.Serve(std::move(call)); }
  void Serve(CallPtr<v1::RevokeLeaseRequest, v1::RevokeLeaseResponse> call) { kv_.Serve(std::move(call)); }
  void Serve(const RenewCall& call);
  void Serve(const CallPtr<v1::GetLeaseRequest, v1::GetLeaseResponse>& call);
  void Serve(const CallPtr<v1::ListLeasesRequest, v1::ListLeasesResponse>& call);

  // Runs `list` once the caller may see all leases, or fails the call.
  void WhenListable(const AnyCallPtr& call, const std::function<void()>& list);

  // Whether the lease exists and is not overdue. Only for a state that is known to be current.
  bool IsLive(uint64_t lease);

  void AfterTurn();

 private:
  // Runs `read` once the state is current, the caller has the rights and the response has memory, or fails the call.
  void WhenReadable(const AnyCallPtr& call, Budget::Size size, const RightsCheck& check,
                    const std::function<void()>& read);
  void NoteLogTime();
  paxos::LogTime EstimateLogTime();
  void Describe(uint64_t lease, const kv::LeaseRecord& record, v1::LeaseInfo& info);

  Scheduler& loop_;
  kv::StateMachine& machine_;
  KvService& kv_;
  Executor& reads_;
  LeaseRenewals renewals_;
  LeaseExpiry expiry_;
  // The newest applied log time and when this node saw it, to estimate the present one.
  paxos::LogTime log_time_;
  Time log_time_seen_;
};

}  // namespace decree::rpc
