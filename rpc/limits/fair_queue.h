#pragma once
// Orders the members that have work waiting, so that each gets the same share by weight. With equal weights the order
// is round-robin. (Golestani, "A Self-Clocked Fair Queueing Scheme for Broadband Applications", 1994; here a member
// pays for its first job when it joins, and for each job after it is served.)
//
// Not thread-safe.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "absl/container/btree_map.h"

namespace decree::rpc {

// A member's virtual start time, and a sequence number. The default precedes every member.
using FairPosition = std::pair<uint64_t, uint64_t>;

template <typename Member>
class FairQueue {
 public:
  bool empty() const { return members_.empty(); }
  // `member` must live until it leaves.
  [[nodiscard]] FairPosition Join(Member& member, size_t weight = 1) {
    const FairPosition position(now_ + weight, ++joins_);
    members_.emplace(position, &member);
    return position;
  }
  void Leave(FairPosition position) { members_.erase(position); }

  // The queue must not be empty.
  Member& Next() const { return *members_.begin()->second; }
  // The first member behind `position`, or null. Use it to skip members that cannot be served; they keep their
  // positions.
  Member* After(FairPosition position) const {
    const auto next = members_.upper_bound(position);
    return next == members_.end() ? nullptr : next->second;
  }
  // Records that the member at `position` was served, and returns its new position.
  [[nodiscard]] FairPosition Charge(FairPosition position, size_t weight = 1) {
    const auto served = members_.find(position);
    Member& member = *served->second;
    members_.erase(served);
    now_ = std::max(now_, position.first);
    return Join(member, weight);
  }

 private:
  absl::btree_map<FairPosition, Member*> members_;
  uint64_t now_ = 0;
  uint64_t joins_ = 0;
};

}  // namespace decree::rpc
