// etcd's Lock and Election services.

#include <functional>
#include <utility>

#include "etcd/election.pb.h"
#include "etcd/lock.pb.h"
#include "rpc/api/etcd/etcd_api.h"
#include "rpc/api/waiting_call.h"

namespace decree::rpc::etcd {
namespace {

namespace election = v3electionpb;
using OnHeld = std::function<void(const v1::AcquireResponse&, uint64_t lease)>;

// Without a lease, etcd grants one of 60 seconds that nobody renews.
void Acquire(EtcdApi& api, const WaitingCall::Ptr& call, v1::AcquireRequest request, const OnHeld& on_held) {
  if (call->has_ended()) return;
  const AnyCallPtr caller = DetachedCallerOf(call->wire());
  if (const uint64_t lease = request.lease(); lease != 0) {
    const auto on_acquired = [on_held, lease](const v1::AcquireResponse& response) { on_held(response, lease); };
    return call->SetCancel(api.coordination.locks.Acquire(caller, std::move(request), on_acquired, FailureOf(call)));
  }
  v1::GrantLeaseRequest grant;
  grant.set_ttl_ms(60'000);
  const auto on_granted = [&api, call, request, on_held](const v1::GrantLeaseResponse& granted) mutable {
    request.set_lease(granted.lease());
    Acquire(api, call, request, on_held);
  };
  api.coordination.leases.Serve(MakeSubCall<v1::GrantLeaseResponse>(caller, grant, on_granted, FailureOf(call)));
}

void ServeLock(EtcdApi& api, const WaitingCall::Ptr& call, const v3lockpb::LockRequest& lock) {
  v1::AcquireRequest request;
  request.set_name(lock.name());
  request.set_lease(lock.lease());
  Acquire(api, call, std::move(request), [&api, call](const v1::AcquireResponse& held, uint64_t) {
    v3lockpb::LockResponse response;
    api.FillHeader(held.header().revision(), *response.mutable_header());
    response.set_key(held.key());
    call->wire().WriteAndEnd(response);
  });
}

void ServeUnlock(EtcdApi& api, const CallPtr<v3lockpb::UnlockRequest, v3lockpb::UnlockResponse>& call) {
  if (call->request().key().empty()) return call->Fail(Invalid("key is not provided"));
  v1::DeleteRequest request;
  request.set_key(call->request().key());
  api.kv.Serve(MakeSubCall<v1::DeleteResponse>(
      call, std::move(request), [&api, call](const auto& deleted) { api.Finish(*call, deleted.header().revision()); }));
}

void ServeCampaign(EtcdApi& api, const WaitingCall::Ptr& call, const election::CampaignRequest& campaign) {
  v1::AcquireRequest request;
  request.set_name(campaign.name());
  request.set_lease(campaign.lease());
  request.set_value(campaign.value());
  Acquire(api, call, std::move(request),
          [&api, call, name = campaign.name()](const v1::AcquireResponse& held, uint64_t lease) {
            election::CampaignResponse response;
            api.FillHeader(held.header().revision(), *response.mutable_header());
            election::LeaderKey& leader = *response.mutable_leader();
            leader.set_name(name);
            leader.set_key(held.key());
            leader.set_rev(held.token());
            leader.set_lease(lease);
            call->wire().WriteAndEnd(response);
          });
}

// Executes the operation if the request's leader still has its key.
template <typename Request, typename Response>
void WriteAsLeader(EtcdApi& api, const CallPtr<Request, Response>& call, const v1::TxnOperation& operation) {
  if (!call->request().has_leader())
    return call->Fail(Verbatim(absl::StatusCode::kUnknown, R"("leader" field must be provided)"));
  v1::TxnRequest txn;
  v1::Compare& is_leader = *txn.add_compares();
  is_leader.set_key(call->request().leader().key());
  is_leader.set_create_revision(call->request().leader().rev());
  *txn.add_then() = operation;
  api.kv.Serve(MakeSubCall<v1::TxnResponse>(
      call, std::move(txn), [&api, call, must_lead = operation.has_put()](const auto& result) {
        if (must_lead && !result.succeeded())
          return call->Fail(Verbatim(absl::StatusCode::kUnknown, "election: not leader"));
        api.Finish(*call, result.header().revision());
      }));
}

void ServeProclaim(EtcdApi& api, const CallPtr<election::ProclaimRequest, election::ProclaimResponse>& call) {
  v1::TxnOperation operation;
  v1::PutRequest& put = *operation.mutable_put();
  put.set_key(call->request().leader().key());
  put.set_value(call->request().value());
  put.set_keep_lease(true);
  WriteAsLeader(api, call, operation);
}

void ServeResign(EtcdApi& api, const CallPtr<election::ResignRequest, election::ResignResponse>& call) {
  v1::TxnOperation operation;
  operation.mutable_delete_()->set_key(call->request().leader().key());
  WriteAsLeader(api, call, operation);
}

void ServeLeader(EtcdApi& api, const CallPtr<election::LeaderRequest, election::LeaderResponse>& call) {
  v1::RangeRequest request;
  request.set_prefix(call->request().name() + "/");
  request.set_sort(v1::RangeRequest::SORT_CREATE_REVISION);
  request.set_limit(1);
  api.kv.Serve(MakeSubCall<v1::RangeResponse>(call, request, [&api, call](v1::RangeResponse& page) {
    if (page.kvs().empty()) return call->Fail(Verbatim(absl::StatusCode::kUnknown, "election: no leader"));
    Convert(*page.mutable_kvs(0), *call->response().mutable_kv());
    api.Finish(*call, page.header().revision());
  }));
}

void ServeObserve(EtcdApi& api, const WaitingCall::Ptr& call, const election::LeaderRequest& request) {
  const auto publish = [&api, call](const v1::ObserveResponse& observed) {
    if (!observed.has_holder()) return;
    election::LeaderResponse response;
    api.FillHeader(observed.header().revision(), *response.mutable_header());
    Convert(ViewOf(observed.holder()), *response.mutable_kv());
    call->Publish(response);
  };
  call->SetCancel(
      api.coordination.locks.Observe(DetachedCallerOf(call->wire()), request.name(), publish, FailureOf(call)));
}

}  // namespace

void EtcdApi::OfferLocks() {
  OfferWaiting<v3lockpb::LockRequest, v3lockpb::LockResponse>(
      methods, EtcdMethod("v3lockpb.Lock/Lock", Access::kWrite, {"/v3/lock/lock"}), event_streams,
      std::bind_front(ServeLock, std::ref(*this)));
  Offer(EtcdMethod("v3lockpb.Lock/Unlock", Access::kWrite, {"/v3/lock/unlock"}), ServeUnlock);
  OfferWaiting<election::CampaignRequest, election::CampaignResponse>(
      methods, EtcdMethod("v3electionpb.Election/Campaign", Access::kWrite, {"/v3/election/campaign"}), event_streams,
      std::bind_front(ServeCampaign, std::ref(*this)));
  OfferWaiting<election::LeaderRequest, election::LeaderResponse>(
      methods, EtcdMethod("v3electionpb.Election/Observe", Access::kRead, {"/v3/election/observe"}), event_streams,
      std::bind_front(ServeObserve, std::ref(*this)));
  Offer(EtcdMethod("v3electionpb.Election/Proclaim", Access::kWrite, {"/v3/election/proclaim"}), ServeProclaim);
  Offer(EtcdMethod("v3electionpb.Election/Resign", Access::kWrite, {"/v3/election/resign"}), ServeResign);
  Offer(EtcdMethod("v3electionpb.Election/Leader", Access::kRead, {"/v3/election/leader"}), ServeLeader);
}

}  // namespace decree::rpc::etcd
