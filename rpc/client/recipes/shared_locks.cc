// Read locks and semaphores. Both use a lock's queue, with their own rule for whose turn it is.

#include <algorithm>

#include "decree/semaphore.h"
#include "rpc/client/recipes/leased_wait.h"
#include "rpc/common/lock_key.h"

namespace decree {

Result<std::unique_ptr<Lock>> Lock::AcquireShared(Lease& lease, const std::string& name, const CallOptions& options) {
  RETURN_IF_ERROR(rpc::CheckRecipeName("lock", name));
  const std::string readers = name + "/read-";
  const auto follows_no_writer = [&readers](const rpc::PrefixFollower& queue, const v1::KeyValue& own) {
    return std::ranges::all_of(queue.keys(), [&](const auto& entry) {
      return entry.second.create_revision() >= own.create_revision() || entry.first.starts_with(readers);
    });
  };
  rpc::PrefixFollower queue(lease.client(), name + "/");
  ASSIGN_OR_RETURN(std::unique_ptr<Lock> lock,
                   rpc::LeasedWait(lease, "lock", options)
                       .Enqueue(StrCat(readers, absl::Hex(lease.id())), "", queue, follows_no_writer));
  return lock;
}

Result<std::unique_ptr<Lock>> Semaphore::Acquire(Lease& lease, const std::string& name, uint32_t permits,
                                                 const CallOptions& options) {
  RETURN_IF_ERROR(rpc::CheckRecipeName("semaphore", name));
  if (permits == 0) return absl::InvalidArgumentError("semaphore: there must be at least one permit");
  const auto has_permit = [permits](const rpc::PrefixFollower& queue, const v1::KeyValue& own) -> StatusOr<bool> {
    const v1::KeyValue* oldest = &own;
    uint32_t ahead = 0;
    for (const auto& [key, other] : queue.keys()) {
      if (other.create_revision() < own.create_revision()) ++ahead;
      if (other.create_revision() < oldest->create_revision()) oldest = &other;
    }
    if (oldest->value() == own.value()) return ahead < permits;
    return absl::FailedPreconditionError(
        "the name is in use with another number of permits, or for other keys; all clients must give the same number");
  };
  rpc::PrefixFollower queue(lease.client(), name + "/");
  ASSIGN_OR_RETURN(std::unique_ptr<Lock> permit,
                   rpc::LeasedWait(lease, "semaphore", options)
                       .Enqueue(rpc::LockKeyOf(name, lease.id()), StrCat(permits), queue, has_permit));
  return permit;
}

}  // namespace decree
