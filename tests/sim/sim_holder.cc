#include "tests/sim/sim_holder.h"

#include <glog/logging.h>

namespace decree::sim {

void SimHolder::Step() {
  if (is_stopped_) return;
  const Duration pause_max = random_.Chance(0.06) ? Seconds(5) : Milliseconds(400);
  world_.queue.After(random_.Between(Milliseconds(20), pause_max), [this] { Step(); });
  if (guard_.has_value()) random_.Chance(0.8) ? WriteGuarded() : Release();
  if (lease_ == 0) return Grant();
  if (random_.Chance(0.6)) Renew();
  if (random_.Chance(0.3)) AttachKey();
  if (!guard_.has_value() && random_.Chance(0.3)) Acquire();
}

void SimHolder::AtRandomNode(const std::function<void(SimNode&)>& action) {
  SimNode& node = *nodes_[random_.Below(nodes_.size())];
  world_.queue.After(random_.Between(Duration(1), Milliseconds(20)),
                     [&node, action] { node.Do([&node, action](paxos::Node&) { action(node); }); });
}

template <typename Response, typename Request>
void SimHolder::Send(const Request& request, const std::function<void(const Response&)>& on_response) {
  AtRandomNode([this, request, on_response](SimNode& node) {
    node.service().Serve<Request, Response>(request, {.client = id_, .timeout = Seconds(2)},
                                            [this, on_response](const rpc::Failure* failure, const Response& response) {
                                              if (failure == nullptr) return on_response(response);
                                              CHECK(failure->code != absl::StatusCode::kInvalidArgument)
                                                  << failure->text;
                                              if (failure->detail.reason() == v1::ErrorDetail::REASON_GUARD)
                                                world_.trace.Count("former holder fenced");
                                            });
  });
}

void SimHolder::Grant() {
  v1::GrantLeaseRequest request;
  request.set_ttl_ms(1000 + random_.Below(2000));
  Send<v1::GrantLeaseResponse>(request, [this, sent = world_.queue.now()](const auto& granted) {
    world_.oracle.OnLeasePromised(granted.lease(), sent + Milliseconds(granted.ttl_ms()));
    lease_ = granted.lease();
  });
}

void SimHolder::Renew() {
  v1::RenewLeasesRequest request;
  request.add_leases(lease_);
  Send<v1::RenewLeasesResponse>(request, [this, lease = lease_, sent = world_.queue.now()](const auto& renewed) {
    if (renewed.ttls_ms(0) != 0) return world_.oracle.OnLeasePromised(lease, sent + Milliseconds(renewed.ttls_ms(0)));
    world_.trace.Count("lease ended");
    if (lease_ == lease) lease_ = 0;
  });
}

// The modelled operations of other clients also write and delete keys that start with "m".
void SimHolder::AttachKey() {
  v1::PutRequest request;
  request.set_key(StrCat("m", std::string(random_.Below(4), 'a')));
  request.set_keep_value(random_.Chance(0.2));
  request.set_keep_lease(random_.Chance(0.2));
  if (!request.keep_value()) request.set_value(StrCat(id_));
  if (!request.keep_lease()) request.set_lease(lease_);
  Send<v1::PutResponse>(request, [](const auto&) {});
}

void SimHolder::Acquire() {
  v1::AcquireRequest request;
  request.set_name("lock");
  request.set_lease(lease_);
  request.set_no_wait(random_.Chance(0.2));
  const auto on_acquired = [this](const SimNode* node, const v1::AcquireResponse& held) {
    if (!held.acquired()) return;
    CheckConfirmed(*node, held);
    const v1::KeyValue holder = world_.oracle.model().HolderAt("lock/", held.header().revision());
    CHECK(holder.key() == held.key() && holder.create_revision() == held.token())
        << "locks: granted out of turn to " << held.key();
    world_.trace.Count("lock acquired");
    guard_.emplace().set_key(held.key());
    guard_->set_create_revision(held.token());
  };
  AtRandomNode([this, request, on_acquired](SimNode& node) {
    const auto cancel = node.service().coordination().locks.Acquire(
        node.service().DetachedCallerOf(id_), request, std::bind_front(on_acquired, &node), [](const rpc::Failure&) {});
    world_.queue.After(random_.Between(Duration(1), Seconds(3)),
                       [&node, cancel] { node.Do([cancel](paxos::Node&) { cancel(); }); });
  });
}

// The lock must not have been lost before the node learnt that the waiter was first.
void SimHolder::CheckConfirmed(const SimNode& node, const v1::AcquireResponse& held) const {
  const auto holder_at = [this](uint64_t revision) {
    return world_.oracle.model().HolderAt("lock/", revision).create_revision();
  };
  const std::map<uint64_t, uint64_t>& elsewhere = node.revisions_elsewhere();
  auto before = std::make_reverse_iterator(elsewhere.upper_bound(held.header().revision()));
  while (before != elsewhere.rend() && holder_at(before->first) == held.token()) ++before;
  if (before == elsewhere.rend()) return;
  CHECK_EQ(holder_at(std::max(before->second, held.header().revision())), held.token())
      << "locks: granted after it was lost";
}

void SimHolder::WriteGuarded() {
  v1::PutRequest request;
  *request.mutable_header()->mutable_guard() = *guard_;
  request.set_key("locked");
  Send<v1::PutResponse>(request, [this, token = guard_->create_revision()](const auto& written) {
    CHECK_EQ(world_.oracle.model().HolderAt("lock/", written.header().revision()).create_revision(), token)
        << "locks: a former holder's write was accepted";
  });
}

void SimHolder::Release() {
  v1::DeleteRequest release;
  *release.mutable_header()->mutable_guard() = *guard_;
  release.set_key(guard_->key());
  guard_.reset();
  if (random_.Chance(0.7)) return Send<v1::DeleteResponse>(release, [](const auto&) {});
  v1::RevokeLeaseRequest revoke;
  revoke.set_lease(lease_);
  Send<v1::RevokeLeaseResponse>(revoke, [](const auto&) {});
}

}  // namespace decree::sim
