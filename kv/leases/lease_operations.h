#pragma once
// Executes the lease commands of one batch, and keeps each lease's key list in step with the keys.
//
// Not thread-safe.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "decree/v1/log.pb.h"
#include "kv/keys/overlay.h"
#include "kv/leases/lease_table.h"
#include "kv/state.h"

namespace decree::kv {

class LeaseOperations {
 public:
  // All references must outlive this object. A revocation that deletes keys raises the revision of `state`.
  LeaseOperations(LeaseTable& table, State& state, const StagedWrites& writes, Overlay& overlay)
      : table_(table), state_(state), writes_(writes), overlay_(overlay) {}

  // `command` is a valid lease command. `position` is unique to it within the log.
  void Execute(const v1::Command& command, uint64_t position, v1::CommandResult& result);
  // Call it for each change of a key. 0 stands for no lease.
  void MoveKey(const std::string& key, uint64_t from, uint64_t to);
  // None if there is no such lease.
  std::set<std::string> KeysOf(uint64_t lease);

 private:
  void Grant(const v1::GrantLeaseOperation& grant, uint64_t position, v1::CommandResult& result);
  uint64_t Renew(uint64_t lease);
  void Revoke(uint64_t lease, v1::CommandResult& result);
  void SetAttached(uint64_t lease, const std::string& key, bool is_attached);
  void Write(uint64_t lease, const LeaseRecord& record);

  LeaseTable& table_;
  State& state_;
  const StagedWrites& writes_;
  Overlay& overlay_;
  // The attachments that the store may lack, by `LeasedKey`. Built at the batch's first revocation.
  std::optional<std::map<std::string, bool>> staged_;
};

}  // namespace decree::kv
