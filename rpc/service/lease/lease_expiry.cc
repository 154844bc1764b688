#include "rpc/service/lease/lease_expiry.h"

namespace decree::rpc {
namespace {

constexpr Duration kExpiryCheckEvery = Milliseconds(100);
constexpr Duration kLogTickEvery = Seconds(1);
// The leases and keys of one command, which the event loop applies without a break.
constexpr size_t kExpiredRecordsMax = 4000;

// Returns true if more are overdue than fit.
bool ListOverdue(const kv::LeaseTable& table, paxos::LogTime now, v1::LeaseIds& ids) {
  size_t records = 0;
  size_t bytes = 0;
  for (const auto& [deadline, lease] : table.by_deadline()) {
    if (deadline > now) break;
    records += 1 + table.Find(lease)->keys;
    bytes += table.Find(lease)->key_bytes;
    if (!ids.leases().empty() && (records > kExpiredRecordsMax || bytes > kv::kBudgetBytes)) return true;
    ids.add_leases(lease);
  }
  return false;
}

}  // namespace

void LeaseExpiry::AfterTurn() {
  if (!timer_.is_set() && !is_proposing_ && IsResponsible()) timer_.Set(loop_.Now() + kExpiryCheckEvery);
}

void LeaseExpiry::Check() {
  if (!IsResponsible()) return;
  const paxos::LogTime now = node_.replica().LogTimeAt(loop_.Now());
  v1::Command command;
  const bool has_more = ListOverdue(machine_.leases(), now, *command.mutable_expire_leases());
  if (command.expire_leases().leases().empty() && now < machine_.log_time().Plus(kLogTickEvery.count())) return;
  is_proposing_ = true;
  const auto on_end = [this, has_more](const paxos::ProposalEnd& end) {
    is_proposing_ = false;
    if (has_more && end.kind == paxos::ProposalEnd::Kind::kApplied) timer_.Set(loop_.Now());
  };
  node_.Propose(command.SerializeAsString(), loop_.Now() + kLogTickEvery, on_end, paxos::Room::kToFree);
}

}  // namespace decree::rpc
