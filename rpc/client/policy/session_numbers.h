#pragma once
// Numbers a session's requests, and knows the lowest number whose answer may still be wanted.
//
// A number belongs to one request, however often it is sent. Once the floor has passed it, the cluster forgets the
// answer, and does not carry out a copy that arrives late.
//
// Passive, for one thread.

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>

#include "paxos/base/time.h"

namespace decree::rpc {

class SessionNumbers {
 public:
  // How far a held number may fall behind: half of what a session keeps, which leaves room for requests under way.
  static constexpr uint64_t kHeldSpanMax = 32'768;

  // The number for a new request.
  uint64_t Take() {
    unanswered_.insert(unanswered_.end(), next_);
    return next_++;
  }
  // Call it when the request was answered or given up.
  void End(uint64_t number) { unanswered_.erase(number); }

  // Keeps the floor from passing a request that has ended, so that its outcome can be asked for.
  void Hold(uint64_t number, Time until) { held_.emplace(number, until); }
  void Release(uint64_t number) { held_.erase(number); }
  void ReleaseAll() { held_.clear(); }
  void ReleaseOld(Time now) {
    while (!held_.empty() && (held_.begin()->second <= now || next_ - held_.begin()->first > kHeldSpanMax + 1)) {
      held_.erase(held_.begin());
    }
  }
  bool HasHeld() const { return !held_.empty(); }

  // The floor, which every request must carry.
  uint64_t floor() const {
    const uint64_t unanswered = unanswered_.empty() ? next_ : *unanswered_.begin();
    return held_.empty() ? unanswered : std::min(unanswered, held_.begin()->first);
  }
  bool IsIdle() const { return unanswered_.empty(); }

 private:
  uint64_t next_ = 1;
  std::set<uint64_t> unanswered_;
  std::map<uint64_t, Time> held_;  // until when
};

}  // namespace decree::rpc
