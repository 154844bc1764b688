#pragma once
// Decides whether one command may attach its keys to their leases. A lease holds at most one budget of keys, so that
// one revision can delete them all.

#include <cstdint>
#include <map>
#include <string>

#include "decree/v1/log.pb.h"
#include "kv/leases/lease_table.h"
#include "kv/limits.h"

namespace decree::kv {

class LeaseQuota {
 public:
  // Knows no lease, for commands that only read.
  LeaseQuota() = default;
  // `table` must outlive this object.
  LeaseQuota(const LeaseTable& table, paxos::LogTime now) : table_(&table), now_(now) {}

  // Counts `key`, which now has the lease `former`, toward `lease`. 0 stands for no lease.
  v1::CommandResult::Refusal Reserve(const std::string& key, uint64_t former, uint64_t lease) {
    if (lease == 0) return v1::CommandResult::REFUSAL_NONE;
    const LeaseRecord* const found = table_ != nullptr ? table_->Find(lease) : nullptr;
    if (found == nullptr || found->IsOverdue(now_)) return v1::CommandResult::REFUSAL_LEASE_NOT_FOUND;
    if (lease == former) return v1::CommandResult::REFUSAL_NONE;
    LeaseRecord& record = reserved_.try_emplace(lease, *found).first->second;
    record.key_bytes += static_cast<uint32_t>(key.size());
    const bool fits = ++record.keys <= kBudgetKeys && record.key_bytes <= kBudgetBytes;
    return fits ? v1::CommandResult::REFUSAL_NONE : v1::CommandResult::REFUSAL_LEASE_FULL;
  }

 private:
  const LeaseTable* table_ = nullptr;
  paxos::LogTime now_;
  std::map<uint64_t, LeaseRecord> reserved_;
};

}  // namespace decree::kv
