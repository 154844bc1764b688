#pragma once
// A work queue with acknowledgement and redelivery.
//
//   decree::Queue queue(client, "jobs");
//   const auto item = queue.Take(lease);
//   if (item.ok() && Process(item->value)) status = queue.Ack(*item);
//
// Each item is delivered at least once, to one consumer at a time, and the oldest free item first. If a consumer's
// lease ends before its acknowledgement, the item is delivered again.
//
// Thread-safe. The client must outlive it.

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "decree/lease.h"

namespace decree {

struct QueueItem {
  uint64_t id = 0;
  std::string value;
  uint64_t deliveries = 0;  // including this one
  // A write with this guard is rejected once the consumer has lost the item.
  v1::Guard guard;
};

struct QueueSize {
  uint64_t waiting = 0;
  uint64_t taken = 0;
};

class Queue {
 public:
  Queue(Client& client, std::string name) : client_(client), name_(std::move(name)) {}

  // Returns the item's id.
  Result<uint64_t> Push(std::string value, const CallOptions& options = {});
  // Waits for an item, without a time limit unless `options` has one, which may be zero; then fails with
  // kDeadlineExceeded. A lease may hold several items.
  Result<QueueItem> Take(Lease& lease, const CallOptions& options = {});
  // `Ack` deletes the item, and `Requeue` frees it for the next consumer. Both fail with REASON_GUARD if the consumer
  // has lost the item.
  CallStatus Ack(const QueueItem& item, const CallOptions& options = {});
  CallStatus Requeue(const QueueItem& item, const CallOptions& options = {});
  Result<QueueSize> Size(const CallOptions& options = {});

 private:
  std::string KeyOf(const char* kind, uint64_t id) const;
  // Nothing if another consumer was faster.
  absl::StatusOr<std::optional<QueueItem>> Claim(rpc::LeasedWait& wait, uint64_t lease, uint64_t id);

  Client& client_;
  const std::string name_;
};

}  // namespace decree
