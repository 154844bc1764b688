#include "rpc/cli/mirror/lease_copies.h"

#include <algorithm>
#include <set>

#include "kv/limits.h"
#include "rpc/cli/json_output.h"
#include "rpc/client/errors.h"

namespace decree::rpc::cli {
namespace {

// For a lease that etcd has ended already. The deletion of its keys follows among the changes.
constexpr int64_t kEndedLeaseTtlSeconds = 60;
constexpr int kRenewalsPerRequestMax = 1000;

}  // namespace

LeaseCopies::LeaseCopies(EtcdSource& etcd, Client& client, bool copies_all)
    : etcd_(etcd), client_(client), copies_all_(copies_all), renewer_(std::bind_front(&LeaseCopies::Renew, this)) {}

size_t LeaseCopies::size() const {
  const std::lock_guard lock(mutex_);
  return copies_.size();
}

StatusOr<etcdserverpb::LeaseTimeToLiveResponse> LeaseCopies::AskEtcd(uint64_t lease) {
  etcdserverpb::LeaseTimeToLiveRequest request;
  request.set_id(static_cast<int64_t>(lease));
  return etcd_.Call<etcdserverpb::LeaseTimeToLiveResponse>("Lease/LeaseTimeToLive", request);
}

Status LeaseCopies::Adopt() {
  std::map<uint64_t, Copy> found;
  for (v1::ListLeasesRequest request;; request.set_after(found.rbegin()->first)) {
    ASSIGN_OR_RETURN(const v1::ListLeasesResponse page, client_.Async(request).Get());
    if (page.leases().empty()) break;
    for (const v1::LeaseInfo& info : page.leases())
      found[info.lease()].ttl = Milliseconds(static_cast<int64_t>(info.ttl_ms()));
  }
  const std::lock_guard lock(mutex_);
  copies_ = std::move(found);
  return OkStatus();
}

Status LeaseCopies::Ensure(uint64_t lease) {
  if (const std::lock_guard lock(mutex_); lease == 0 || copies_.contains(lease)) return OkStatus();
  ASSIGN_OR_RETURN(const etcdserverpb::LeaseTimeToLiveResponse original, AskEtcd(lease));
  const int64_t seconds = original.grantedttl() > 0 ? original.grantedttl() : kEndedLeaseTtlSeconds;
  v1::GrantLeaseRequest grant;
  grant.set_lease(lease);
  grant.set_ttl_ms(std::min<uint64_t>(seconds, kv::kLeaseTtlMaxMs / 1000) * 1000);
  const CallStatus granted = client_.Async(grant).Get().status();
  if (!granted.ok() && granted.detail().reason() != v1::ErrorDetail::REASON_LEASE_EXISTS)
    return Reworded(granted, StrCat("lease ", LeaseText(lease), ": ", granted.message()));
  const std::lock_guard lock(mutex_);
  copies_[lease].ttl = Milliseconds(static_cast<int64_t>(grant.ttl_ms()));
  return OkStatus();
}

Status LeaseCopies::RevokeIfEnded(uint64_t lease) {
  // The list may have come from a member that lags, but this response comes from the leader.
  ASSIGN_OR_RETURN(const etcdserverpb::LeaseTimeToLiveResponse original, AskEtcd(lease));
  if (original.grantedttl() > 0) return OkStatus();
  ASSIGN_OR_RETURN(const v1::GetLeaseResponse copy, client_.GetLease(lease, /*with_keys=*/true));
  if (!copy.keys().empty()) return OkStatus();
  const CallStatus revoked = client_.RevokeLease(lease).status();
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

std::vector<uint64_t> LeaseCopies::TakeDue() {
  const auto now = std::chrono::steady_clock::now();
  std::vector<uint64_t> due;
  const std::lock_guard lock(mutex_);
  for (auto& [lease, copy] : copies_) {
    if (copy.renew_at > now) continue;
    due.push_back(lease);
    copy.renew_at = now + std::min<Duration>(copy.ttl / 4, Seconds(60));
  }
  return due;
}

void LeaseCopies::Renew(const std::stop_token& stop) {
  for (; !stop.stop_requested(); std::this_thread::sleep_for(Milliseconds(100))) {
    const std::vector<uint64_t> due = TakeDue();
    for (size_t first = 0; first < due.size(); first += kRenewalsPerRequestMax) {
      v1::RenewLeasesRequest request;
      for (size_t at = first; at < std::min(due.size(), first + kRenewalsPerRequestMax); ++at)
        request.add_leases(due[at]);
      const Result<v1::RenewLeasesResponse> renewed = client_.Async(request, {.stop = stop}).Get();
      if (!renewed.ok()) continue;
      // The mirror notices the deletion of an expired copy's keys, and copies them again.
      const std::lock_guard lock(mutex_);
      for (int at = 0; at < std::min(renewed->ttls_ms_size(), request.leases_size()); ++at) {
        if (renewed->ttls_ms(at) == 0) copies_.erase(request.leases(at));
      }
    }
  }
}

}  // namespace decree::rpc::cli
