#include "rpc/cli/mirror/lease_copies.h"

#include <algorithm>
#include <set>

#include "kv/limits.h"
#include "rpc/cli/json_output.h"
#include "rpc/client/errors.h"

namespace decree::rpc::cli {
namespace {

// For a lease that etcd has ended already. The deletion of its keys follows among the changes.
constexpr uint64_t kEndedLeaseTtlMs = 60'000;
constexpr int kRenewalsPerRequestMax = 1000;

// The lease's TTL as a copy gets it; 0 if etcd does not have the lease.
StatusOr<uint64_t> TtlMsInEtcd(EtcdSource& etcd, uint64_t lease) {
  etcdserverpb::LeaseTimeToLiveRequest request;
  request.set_id(static_cast<int64_t>(lease));
  ASSIGN_OR_RETURN(const auto original,
                   etcd.Call<etcdserverpb::LeaseTimeToLiveResponse>("Lease/LeaseTimeToLive", request));
  return std::clamp<int64_t>(original.grantedttl(), 0, kv::kLeaseTtlMaxMs / 1000) * 1000;
}

StatusOr<std::map<uint64_t, uint64_t>> TtlsMsInDecree(Client& client) {
  std::map<uint64_t, uint64_t> found;
  for (v1::ListLeasesRequest request;; request.set_after(found.rbegin()->first)) {
    ASSIGN_OR_RETURN(const v1::ListLeasesResponse page, client.Async(request).Get());
    if (page.leases().empty()) return found;
    for (const v1::LeaseInfo& info : page.leases()) found[info.lease()] = info.ttl_ms();
  }
}

}  // namespace

StatusOr<std::vector<uint64_t>> FindOutdatedLeases(EtcdSource& etcd, Client& client) {
  ASSIGN_OR_RETURN(const auto copies, TtlsMsInDecree(client));
  std::vector<uint64_t> outdated;
  for (const auto& [lease, ttl_ms] : copies) {
    ASSIGN_OR_RETURN(const uint64_t original_ms, TtlMsInEtcd(etcd, lease));
    if (original_ms != 0 && original_ms != ttl_ms) outdated.push_back(lease);
  }
  return outdated;
}

StatusOr<bool> HasEndedInEtcd(EtcdSource& etcd, uint64_t lease) {
  ASSIGN_OR_RETURN(const uint64_t ttl_ms, TtlMsInEtcd(etcd, lease));
  return ttl_ms == 0;
}

LeaseCopies::LeaseCopies(EtcdSource& etcd, Client& client, MirrorTarget& target, bool copies_all)
    : etcd_(etcd),
      client_(client),
      target_(target),
      copies_all_(copies_all),
      renewer_(std::bind_front(&LeaseCopies::Renew, this)) {}

size_t LeaseCopies::size() const {
  const std::lock_guard lock(mutex_);
  return copies_.size();
}

Status LeaseCopies::Adopt() {
  ASSIGN_OR_RETURN(const auto found, TtlsMsInDecree(client_));
  const std::lock_guard lock(mutex_);
  copies_.clear();
  for (const auto& [lease, ttl_ms] : found) copies_[lease].ttl = Milliseconds(static_cast<int64_t>(ttl_ms));
  return OkStatus();
}

Status LeaseCopies::Ensure(uint64_t lease) {
  if (const std::lock_guard lock(mutex_); lease == 0 || copies_.contains(lease)) return OkStatus();
  ASSIGN_OR_RETURN(const uint64_t ttl_ms, TtlMsInEtcd(etcd_, lease));
  v1::GrantLeaseRequest grant;
  *grant.mutable_header()->mutable_guard() = target_.guard();
  grant.set_lease(lease);
  grant.set_ttl_ms(ttl_ms != 0 ? ttl_ms : kEndedLeaseTtlMs);
  const CallStatus granted = client_.Async(grant).Get().status();
  if (!granted.ok() && granted.detail().reason() != v1::ErrorDetail::REASON_LEASE_EXISTS)
    return Reworded(granted, StrCat("lease ", LeaseText(lease), ": ", granted.message()));
  const std::lock_guard lock(mutex_);
  copies_[lease].ttl = Milliseconds(static_cast<int64_t>(grant.ttl_ms()));
  return OkStatus();
}

Status LeaseCopies::RevokeIfEnded(uint64_t lease) {
  // The list may have come from a member that lags, but this response comes from the leader.
  ASSIGN_OR_RETURN(const bool has_ended, HasEndedInEtcd(etcd_, lease));
  if (!has_ended) return OkStatus();
  ASSIGN_OR_RETURN(const v1::GetLeaseResponse copy, client_.GetLease(lease, /*with_keys=*/true));
  return copy.keys().empty() ? Revoke(lease) : OkStatus();
}

Status LeaseCopies::Revoke(uint64_t lease) {
  RETURN_IF_ERROR(target_.Fence().status());
  v1::RevokeLeaseRequest revoke;
  *revoke.mutable_header()->mutable_guard() = target_.guard();
  revoke.set_lease(lease);
  const CallStatus revoked = client_.Async(revoke).Get().status();
  if (!revoked.ok() && !absl::IsNotFound(revoked)) return revoked;
  const std::lock_guard lock(mutex_);
  copies_.erase(lease);
  return OkStatus();
}

Status LeaseCopies::Update() {
  auto listed = etcd_.Call<etcdserverpb::LeaseLeasesResponse>("Lease/LeaseLeases", etcdserverpb::LeaseLeasesRequest());
  // A user who can read only the prefix must ask about each lease.
  if (absl::IsPermissionDenied(listed.status()) && !copies_all_) listed = etcdserverpb::LeaseLeasesResponse();
  RETURN_IF_ERROR(listed.status());
  std::set<uint64_t> unlisted;
  {
    const std::lock_guard lock(mutex_);
    for (const auto& [lease, copy] : copies_) unlisted.insert(unlisted.end(), lease);
  }
  for (const etcdserverpb::LeaseStatus& lease : listed->leases()) {
    if (unlisted.erase(lease.id()) == 0 && copies_all_) RETURN_IF_ERROR(Ensure(lease.id()));
  }
  for (const uint64_t lease : unlisted) RETURN_IF_ERROR(RevokeIfEnded(lease));
  return OkStatus();
}

std::vector<uint64_t> LeaseCopies::TakeDue(bool takes_all) {
  const auto now = std::chrono::steady_clock::now();
  std::vector<uint64_t> due;
  const std::lock_guard lock(mutex_);
  for (auto& [lease, copy] : copies_) {
    if (copy.renew_at > now && !takes_all) continue;
    due.push_back(lease);
    copy.renew_at = now + std::min<Duration>(copy.ttl / 4, Seconds(60));
  }
  return due;
}

Status LeaseCopies::RenewEach(const std::vector<uint64_t>& leases, const std::stop_token& stop) {
  Status status;
  for (size_t first = 0; first < leases.size(); first += kRenewalsPerRequestMax) {
    v1::RenewLeasesRequest request;
    for (size_t at = first; at < std::min(leases.size(), first + kRenewalsPerRequestMax); ++at)
      request.add_leases(leases[at]);
    const Result<v1::RenewLeasesResponse> renewed = client_.Async(request, {.stop = stop}).Get();
    status.Update(Status(renewed.status()));
    if (!renewed.ok()) continue;
    const std::lock_guard lock(mutex_);
    for (int at = 0; at < std::min(renewed->ttls_ms_size(), request.leases_size()); ++at) {
      if (renewed->ttls_ms(at) != 0) continue;
      copies_.erase(request.leases(at));
      status.Update(absl::AbortedError(StrCat("the copy of lease ", LeaseText(request.leases(at)), " has expired")));
    }
  }
  return status;
}

Status LeaseCopies::RenewAll() { return RenewEach(TakeDue(/*takes_all=*/true), {}); }

void LeaseCopies::Renew(const std::stop_token& stop) {
  for (; !stop.stop_requested(); std::this_thread::sleep_for(Milliseconds(100))) {
    // The mirror notices the deletion of an expired copy's keys, and copies them again.
    RenewEach(TakeDue(/*takes_all=*/false), stop).IgnoreError();
  }
}

}  // namespace decree::rpc::cli
