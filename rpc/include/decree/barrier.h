#pragma once
// Barriers. Waits have no time limit unless their `options` have one, which may be zero; they then fail with
// kDeadlineExceeded. The client must outlive these objects.

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "decree/lock.h"

namespace decree {

// Blocks its waiters from `Set` until `Release`. It has no lease, so it stays set if a client dies. Thread-safe.
class Barrier {
 public:
  Barrier(Client& client, std::string name) : client_(client), name_(std::move(name)) {}

  // Both may be repeated.
  CallStatus Set(const CallOptions& options = {});
  CallStatus Release(const CallOptions& options = {});
  // Returns at once unless the barrier is set.
  CallStatus Wait(const CallOptions& options = {});

 private:
  Client& client_;
  const std::string name_;
};

// Lets a fixed number of members start together and finish together. Further members form the next round under the same
// name. For one thread at a time.
class DoubleBarrier {
 public:
  // Waits until `count` members have entered. Fails with kFailedPrecondition if others wait with another count.
  static Result<std::unique_ptr<DoubleBarrier>> Enter(Lease& lease, const std::string& name, uint32_t count,
                                                      const CallOptions& options = {});
  // Waits until every member of this round has left or lost its lease. The destructor leaves without waiting.
  CallStatus Leave(const CallOptions& options = {});

  // Holds for as long as this member is inside.
  const v1::Guard& guard() const { return member_->guard(); }

 private:
  DoubleBarrier(Client& client, std::string name, std::unique_ptr<Lock> member, uint64_t round)
      : client_(client), name_(std::move(name)), member_(std::move(member)), round_(round) {}

  Client& client_;
  const std::string name_;
  const std::unique_ptr<Lock> member_;
  const uint64_t round_;  // the highest token of its members
  bool has_left_ = false;
};

}  // namespace decree
