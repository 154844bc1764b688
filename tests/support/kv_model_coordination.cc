// The model's leases, and what watches and locks must report.

#include <algorithm>

#include <glog/logging.h>

#include "tests/support/kv_model.h"

namespace decree::check {

bool KvModel::IsAlive(uint64_t lease) const {
  if (!leases_.contains(lease)) return false;
  const Term& term = leases_.at(lease);
  return (now_ns_ - term.renewed_ns) / 1'000'000 < std::min(term.ttl_ms * 11 / 10, term.ttl_ms + 500);
}

v1::CommandResult KvModel::ExecuteOnLeases(const v1::Command& command, uint64_t granted) {
  v1::CommandResult result;
  const v1::GrantLeaseOperation& grant = command.grant_lease();
  if (leases_.contains(grant.lease())) {
    result.set_refusal(v1::CommandResult::REFUSAL_LEASE_EXISTS);
  } else if (command.has_grant_lease()) {
    const uint64_t lease = grant.lease() != 0 ? grant.lease() : granted;
    CHECK(lease != 0 && leases_.emplace(lease, Term{grant.ttl_ms(), now_ns_}).second)
        << "model: a bad lease id: " << lease;
    result.mutable_leases()->set_granted(lease);
    result.mutable_leases()->add_ttls_ms(grant.ttl_ms());
  }
  if (command.has_revoke_lease()) Revoke(command.revoke_lease().lease(), result);
  for (const uint64_t lease : command.renew_leases().leases()) {
    if (IsAlive(lease)) leases_[lease].renewed_ns = now_ns_;
    result.mutable_leases()->add_ttls_ms(IsAlive(lease) ? leases_[lease].ttl_ms : 0);
  }
  for (const uint64_t lease : command.expire_leases().leases()) {
    if (!leases_.contains(lease) || IsAlive(lease)) continue;
    expired_.push_back(lease);
    Revoke(lease, result);
  }
  return result;
}

void KvModel::Revoke(uint64_t lease, v1::CommandResult& result) {
  if (leases_.erase(lease) == 0) return result.set_refusal(v1::CommandResult::REFUSAL_LEASE_NOT_FOUND);
  for (const v1::KeyValue& kv : List(v1::RangeRequest(), revision_)) {
    if (kv.lease() != lease) continue;
    Change(kv.key(), {});
    result.set_changed(true);
    result.mutable_range()->set_keys(result.range().keys() + 1);
  }
  if (!changes_[revision_ + 1].empty()) ++revision_;
}

std::vector<v1::WatchEvent> KvModel::EventsIn(const std::string& prefix, uint64_t first, uint64_t last) const {
  std::vector<v1::WatchEvent> events;
  for (auto at = changes_.lower_bound(first); at != changes_.end() && at->first <= last; ++at) {
    for (const v1::KeyValue& kv : at->second) {
      if (!kv.key().starts_with(prefix)) continue;
      v1::WatchEvent& event = events.emplace_back();
      event.set_deleted(kv.version() == 0);
      *event.mutable_kv() = kv;
      if (kv.version() != 1) *event.mutable_previous() = GetAt(kv.key(), at->first - 1);
    }
  }
  return events;
}

v1::KeyValue KvModel::HolderAt(const std::string& prefix, uint64_t revision) const {
  v1::RangeRequest range;
  range.set_prefix(prefix);
  const std::vector<v1::KeyValue> keys = List(range, revision);
  return keys.empty() ? v1::KeyValue() : *std::ranges::min_element(keys, {}, &v1::KeyValue::create_revision);
}

}  // namespace decree::check
