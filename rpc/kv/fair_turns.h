#pragma once
// Whose turn it is, among members that each have work waiting. All get the same share by weight, and one that joins
// with something light is served within a round. (Golestani, "A Self-Clocked Fair Queueing Scheme for Broadband
// Applications", 1994; here a member pays for its first job when it joins, and for each one after its turn.)
//
// Passive, for one thread.

#include <cstddef>
#include <cstdint>
#include <utility>

#include "absl/container/btree_map.h"

namespace decree::rpc {

template <typename Member>
class FairTurns {
 public:
  // The virtual time of a member's next turn, and a running number.
  using Place = std::pair<uint64_t, uint64_t>;

  bool empty() const { return members_.empty(); }
  // `member` must live until it leaves.
  Place Join(Member& member, size_t weight) {
    const Place place(now_ + weight, ++joins_);
    members_.emplace(place, &member);
    return place;
  }
  void Leave(Place place) { members_.erase(place); }

  // There must be a member.
  Member& Next() const { return *members_.begin()->second; }
  // The next member has had its turn. Returns its new place.
  Place Charge(size_t weight) {
    const auto [place, member] = *members_.begin();
    members_.erase(members_.begin());
    now_ = place.first;
    return Join(*member, weight);
  }

 private:
  absl::btree_map<Place, Member*> members_;
  uint64_t now_ = 0;
  uint64_t joins_ = 0;
};

}  // namespace decree::rpc
