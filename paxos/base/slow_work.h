#pragma once
// What took so long that clients notice: logged, counted for the operator, by kind.

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "paxos/base/time.h"

namespace decree {

class SlowWork {
 public:
  // Less is not counted.
  static constexpr Duration kSlow = Milliseconds(100);

  struct Kind {
    uint64_t count = 0;
    Duration longest = Duration::zero();
    Time last;
    Time told = Time::min();  // when the log last said so
  };

  // The clock must outlive this object.
  explicit SlowWork(const Clock& clock) : clock_(clock) {}

  // Does it, and notes and returns how long it took. `what` completes "… took 120 ms".
  template <typename Work>
  Duration Measure(const char* what, Work&& work) {
    const Time began = clock_.Now();
    std::forward<Work>(work)();
    const Duration taken = clock_.Now() - began;
    Note(what, taken);
    return taken;
  }
  void Note(const char* what, Duration taken) {
    if (taken >= kSlow) NoteSlow(what, taken);
  }

  // Of all kinds.
  uint64_t count() const { return count_; }
  const std::map<std::string, Kind>& kinds() const { return kinds_; }

 private:
  void NoteSlow(const char* what, Duration taken);

  const Clock& clock_;
  uint64_t count_ = 0;
  std::map<std::string, Kind> kinds_;
};

}  // namespace decree
