#pragma once
// How long writes have lately taken at one node. A write that gave up its place in a long line would only join it again
// at the end, so the time limit of an attempt follows this, as TCP's follows the round trip. Clients send in bursts, of
// which the first writes are quick, so it is the longest time that counts.
//
// Passive, for one thread.

#include <algorithm>

#include "paxos/base/time.h"

namespace decree::rpc {

class WriteTime {
 public:
  void Note(Duration took, Time now) { faded_at_ = std::max(faded_at_, now + kFadeLengths * took); }

  // What the next write should be given at least: twice what is left of the longest time.
  Duration Patience(Time now) const { return now < faded_at_ ? 2 * (faded_at_ - now) / kFadeLengths : Duration(); }

 private:
  // A time fades evenly over so many times its own length.
  static constexpr int kFadeLengths = 4;

  Time faded_at_ = Time::min();
};

}  // namespace decree::rpc
