// etcd's Lease service. Its TTLs are in seconds.

#include <algorithm>
#include <memory>
#include <utility>

#include "rpc/api/etcd/etcd_api.h"
#include "rpc/api/waiting_call.h"
#include "rpc/service/kv/answers.h"

namespace decree::rpc::etcd {
namespace {

constexpr int64_t kMsPerSecond = 1000;
constexpr int64_t kTtlMinSeconds = 2;

int64_t ToSeconds(uint64_t ms) { return static_cast<int64_t>(ms / kMsPerSecond); }

// Collects requests while a renewal is in progress, and renews them together.
class KeepAliveStream final : public Stream<pb::LeaseKeepAliveRequest, pb::LeaseKeepAliveResponse> {
 public:
  KeepAliveStream(EtcdApi& api, std::unique_ptr<ServerCall> call)
      : Stream(api.renewal_streams, std::move(call)), api_(api), caller_(DetachedCallerOf(wire())) {}

 private:
  bool OwesResponses() const override { return is_renewing_ || !waiting_.leases().empty(); }
  void OnDrained() override { Continue(); }

  void OnMessage() override {
    pb::LeaseKeepAliveRequest request;
    if (!Take(request)) return;
    waiting_.add_leases(request.id());
    is_reading_ = false;
    Continue();
  }

  void Continue() {
    if (has_ended()) return;
    if (!is_renewing_ && !waiting_.leases().empty() && !wire().is_writing()) Renew();
    // A client that does not read its responses is not read either.
    const int waiting_max = taker().HasClientRoom() ? LeaseRenewals::kLeasesPerCallMax : 1;
    if (waiting_.leases_size() < waiting_max && !std::exchange(is_reading_, true)) Read();
  }

  void Renew() {
    is_renewing_ = true;
    const auto on_renewed = [this, sent = waiting_](const v1::RenewLeasesResponse& renewed) {
      pb::LeaseKeepAliveResponse response;
      api_.FillHeader(renewed.header().revision(), *response.mutable_header());
      for (int i = 0; i < sent.leases_size(); ++i) {
        response.set_id(static_cast<int64_t>(sent.leases(i)));
        response.set_ttl(ToSeconds(renewed.ttls_ms(i)));
        Send(response);
      }
      is_renewing_ = false;
    };
    api_.coordination.leases.Serve(MakeSubCall<v1::RenewLeasesResponse>(
        caller_, std::exchange(waiting_, {}), on_renewed,
        [this, self = shared_from_this()](const Failure& failure) { Fail(failure); }));
  }

  EtcdApi& api_;
  const AnyCallPtr caller_;
  v1::RenewLeasesRequest waiting_;
  bool is_reading_ = true;
  bool is_renewing_ = false;
};

void ServeGrant(EtcdApi& api, const CallPtr<pb::LeaseGrantRequest, pb::LeaseGrantResponse>& call) {
  if (call->request().ttl() > ToSeconds(kv::kLeaseTtlMaxMs)) {
    return call->Fail(Verbatim(absl::StatusCode::kOutOfRange, "etcdserver: too large lease TTL"));
  }
  v1::GrantLeaseRequest request;
  request.set_lease(call->request().id());
  request.set_ttl_ms(std::max(call->request().ttl(), kTtlMinSeconds) * kMsPerSecond);
  api.coordination.leases.Serve(MakeSubCall<v1::GrantLeaseResponse>(call, request, [&api, call](const auto& granted) {
    call->response().set_id(granted.lease());
    call->response().set_ttl(ToSeconds(granted.ttl_ms()));
    api.Finish(*call, granted.header().revision());
  }));
}

void ServeRevoke(EtcdApi& api, const CallPtr<pb::LeaseRevokeRequest, pb::LeaseRevokeResponse>& call) {
  v1::RevokeLeaseRequest request;
  request.set_lease(call->request().id());
  api.coordination.leases.Serve(MakeSubCall<v1::RevokeLeaseResponse>(
      call, request, [&api, call](const auto& revoked) { api.Finish(*call, revoked.header().revision()); }));
}

void ServeTimeToLive(EtcdApi& api, const CallPtr<pb::LeaseTimeToLiveRequest, pb::LeaseTimeToLiveResponse>& call) {
  v1::GetLeaseRequest request;
  request.set_lease(call->request().id());
  request.set_with_keys(call->request().keys());
  api.coordination.leases.Serve(MakeSubCall<v1::GetLeaseResponse>(call, request, [&api, call](auto& lease) {
    pb::LeaseTimeToLiveResponse& response = call->response();
    response.set_id(call->request().id());
    response.set_ttl(lease.has_info() ? ToSeconds(lease.info().remaining_ms()) : -1);
    response.set_grantedttl(ToSeconds(lease.info().ttl_ms()));
    response.mutable_keys()->Swap(lease.mutable_keys());
    api.Finish(*call, lease.header().revision());
  }));
}

// All leases take under 3 MiB, so the list needs no pages.
void ServeLeases(EtcdApi& api, const CallPtr<pb::LeaseLeasesRequest, pb::LeaseLeasesResponse>& call) {
  api.coordination.leases.WhenListable(call, [&api, call] {
    for (const auto& [deadline, lease] : api.machine.leases().by_deadline())
      call->response().add_leases()->set_id(lease);
    api.Finish(*call, api.machine.state().revision);
  });
}

}  // namespace

void EtcdApi::OfferLease() {
  Offer(EtcdMethod("etcdserverpb.Lease/LeaseGrant", Access::kWrite, {"/v3/lease/grant"}), ServeGrant);
  Offer(EtcdMethod("etcdserverpb.Lease/LeaseRevoke", Access::kWrite, {"/v3/lease/revoke", "/v3/kv/lease/revoke"}),
        ServeRevoke);
  Offer(EtcdMethod("etcdserverpb.Lease/LeaseTimeToLive", Access::kRead,
                   {"/v3/lease/timetolive", "/v3/kv/lease/timetolive"}),
        ServeTimeToLive);
  Offer(EtcdMethod("etcdserverpb.Lease/LeaseLeases", Access::kRead, {"/v3/lease/leases", "/v3/kv/lease/leases"}),
        ServeLeases);
  methods.Add<pb::LeaseKeepAliveRequest, pb::LeaseKeepAliveResponse>(
      LongLived(EtcdMethod("etcdserverpb.Lease/LeaseKeepAlive", Access::kWrite, {"/v3/lease/keepalive"})),
      [this](std::unique_ptr<ServerCall> wire) { std::make_shared<KeepAliveStream>(*this, std::move(wire))->Begin(); });
}

}  // namespace decree::rpc::etcd
