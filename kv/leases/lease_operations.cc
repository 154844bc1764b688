#include "kv/leases/lease_operations.h"

#include <glog/logging.h>

#include "kv/limits.h"
#include "paxos/base/planted_bug.h"

namespace decree::kv {

void LeaseOperations::Execute(const v1::Command& command, uint64_t position, v1::CommandResult& result) {
  if (command.has_grant_lease()) return Grant(command.grant_lease(), position, result);
  if (command.has_revoke_lease()) return Revoke(command.revoke_lease().lease(), result);
  for (const uint64_t lease : command.renew_leases().leases()) result.mutable_leases()->add_ttls_ms(Renew(lease));
  for (const uint64_t lease : command.expire_leases().leases()) {
    // A renewal may have been chosen since the leader found the lease overdue.
    const LeaseRecord* const record = table_.Find(lease);
    if (record != nullptr && record->IsOverdue(state_.log_time)) Revoke(lease, result);
  }
}

void LeaseOperations::Grant(const v1::GrantLeaseOperation& grant, uint64_t position, v1::CommandResult& result) {
  if (table_.Find(grant.lease()) != nullptr) return result.set_refusal(v1::CommandResult::REFUSAL_LEASE_EXISTS);
  if (table_.size() >= kLeasesMax) return result.set_refusal(v1::CommandResult::REFUSAL_TOO_MANY_LEASES);
  uint64_t lease = grant.lease() != 0 ? grant.lease() : grant.id_base() + position;
  while (lease == 0 || table_.Find(lease) != nullptr) ++lease;
  LeaseRecord record{.ttl_ms = grant.ttl_ms()};
  record.Renew(state_.log_time);
  Write(lease, record);
  result.mutable_leases()->set_granted(lease);
  result.mutable_leases()->add_ttls_ms(record.ttl_ms);
}

uint64_t LeaseOperations::Renew(uint64_t lease) {
  const LeaseRecord* const found = table_.Find(lease);
  if (found == nullptr || found->IsOverdue(state_.log_time)) return 0;
  LeaseRecord record = *found;
  if (!IsPlanted(PlantedBug::kExpiryIgnoresRenewal)) record.Renew(state_.log_time);
  Write(lease, record);
  return record.ttl_ms;
}

void LeaseOperations::Revoke(uint64_t lease, v1::CommandResult& result) {
  if (table_.Find(lease) == nullptr) return result.set_refusal(v1::CommandResult::REFUSAL_LEASE_NOT_FOUND);
  const std::set<std::string> keys = KeysOf(lease);
  table_.Erase(lease);
  overlay_.Remove(LeaseKey(lease));
  if (keys.empty()) return;
  Revision revision{.main = ++state_.revision};
  for (const std::string& key : keys) {
    CHECK_EQ(overlay_.CountersOf(key).value_or(KeyCounters()).lease, lease);
    overlay_.Change(key, {.counters = {.modified = revision}, .deleted = true});
    ++revision.sub;
  }
  result.set_changed(true);
  result.mutable_range()->set_keys(result.range().keys() + revision.sub);
}

void LeaseOperations::MoveKey(const std::string& key, uint64_t from, uint64_t to) {
  if (from == to) return;
  if (from != 0) SetAttached(from, key, false);
  if (to != 0) SetAttached(to, key, true);
}

void LeaseOperations::SetAttached(uint64_t lease, const std::string& key, bool is_attached) {
  const std::string attachment = LeasedKey(lease, key);
  is_attached ? overlay_.Put(attachment, "") : overlay_.Remove(attachment);
  if (staged_.has_value()) (*staged_)[attachment] = is_attached;
  const LeaseRecord* const found = table_.Find(lease);
  if (found == nullptr) return;  // The lease is being revoked.
  LeaseRecord record = *found;
  const auto bytes = static_cast<uint32_t>(key.size());
  record.keys = is_attached ? record.keys + 1 : record.keys - 1;
  record.key_bytes = is_attached ? record.key_bytes + bytes : record.key_bytes - bytes;
  Write(lease, record);
}

std::set<std::string> LeaseOperations::KeysOf(uint64_t lease) {
  std::set<std::string> keys;
  if (const LeaseRecord* const record = table_.Find(lease); record == nullptr || record->keys == 0) return keys;
  if (!staged_.has_value()) {
    staged_.emplace();
    writes_.Visit(LeasedKey(0, ""), LeasedKeysEnd(), [this](std::string_view key, StagedWrites::Value value) {
      staged_->emplace(key, value.has_value());
    });
  }
  for (std::string& key : StoredKeysOfLease(*writes_.store().TakeSnapshot(), lease))
    keys.insert(keys.end(), std::move(key));
  const std::string prefix = LeasedKey(lease, "");
  for (auto at = staged_->lower_bound(prefix); at != staged_->end() && at->first.starts_with(prefix); ++at) {
    if (at->second) {
      keys.insert(at->first.substr(prefix.size()));
    } else {
      keys.erase(at->first.substr(prefix.size()));
    }
  }
  return keys;
}

void LeaseOperations::Write(uint64_t lease, const LeaseRecord& record) {
  table_.Set(lease, record);
  overlay_.Put(LeaseKey(lease), record.Encode());
}

}  // namespace decree::kv
