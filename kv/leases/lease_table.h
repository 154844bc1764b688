#pragma once
// All leases, in memory, by id and by deadline. The store has the same records, and the keys of each lease.
//
// Not thread-safe.

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "kv/store/store.h"
#include "paxos/base/ids.h"
#include "paxos/base/status.h"

namespace decree::kv {

struct LeaseRecord {
  uint64_t ttl_ms = 0;
  paxos::LogTime deadline;
  uint32_t keys = 0;
  uint32_t key_bytes = 0;

  // Sets the deadline to the TTL from now, plus a margin for clock drift.
  void Renew(paxos::LogTime now);
  bool IsOverdue(paxos::LogTime now) const { return deadline <= now; }
  // Excludes the margin.
  uint64_t RemainingMs(paxos::LogTime now) const;
  std::string Encode() const;
};

// Visits the stored leases in the order of their ids. kDataLoss if a record is malformed.
Status VisitStoredLeases(const Store::Snapshot& snapshot,
                         const std::function<void(uint64_t, const LeaseRecord&)>& visit);
// The stored keys of a lease, in order; none if there is no such lease.
std::vector<std::string> StoredKeysOfLease(const Store::Snapshot& snapshot, uint64_t lease);

class LeaseTable {
 public:
  static StatusOr<LeaseTable> Load(const Store& store);

  // Null if there is no such lease. Valid until the table changes.
  const LeaseRecord* Find(uint64_t lease) const;
  void Set(uint64_t lease, const LeaseRecord& record);
  void Erase(uint64_t lease);

  const absl::btree_map<uint64_t, LeaseRecord>& by_id() const { return by_id_; }
  const absl::btree_set<std::pair<paxos::LogTime, uint64_t>>& by_deadline() const { return by_deadline_; }
  size_t size() const { return by_id_.size(); }

 private:
  absl::btree_map<uint64_t, LeaseRecord> by_id_;
  absl::btree_set<std::pair<paxos::LogTime, uint64_t>> by_deadline_;
};

}  // namespace decree::kv
