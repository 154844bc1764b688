#pragma once
// How long the batches of a pipeline wait before they are read. A busy node pauses a stream, and seconds' worth of
// requests can then lie in buffers on the way, each claiming all the time that it had when it was sent.
//
// Batches carry the sender's time. If two were sent 1 ms apart and are read 5 ms apart, the lag has grown by 4 ms. Only
// such differences are used, so the clocks need not agree.
//
// Passive, for one thread.

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "paxos/base/time.h"

namespace decree::rpc {

class StreamLag {
 public:
  // The node is ready for the next batch.
  void OnReading(Time now) { reading_since_ = now; }

  // Returns how long this batch has waited. `sent_at_us` is the client's claim, and 0 if it has made none.
  Duration OnBatch(uint64_t sent_at_us, Time now) {
    const uint64_t apart_us = sent_at_us - sent_at_us_;
    if (sent_at_us == 0 || sent_at_us_ == 0 || apart_us > kApartMaxUs) {
      lag_ = Duration::zero();
    } else {
      const Duration growth = now - read_at_ - std::chrono::microseconds(static_cast<int64_t>(apart_us));
      const Duration growth_max = reading_since_ - read_at_ + kTurnMax;
      lag_ = std::max(lag_ + std::min(growth, growth_max) - (now - reading_since_) / kDriftShare, Duration::zero());
    }
    sent_at_us_ = sent_at_us;
    read_at_ = now;
    return lag_;
  }

 private:
  static constexpr uint64_t kApartMaxUs = uint64_t{1} << 40;
  // A client's clock that has stood still looks like lag. So no more counts than the node itself has held the stream
  // up, and one turn of its loop.
  static constexpr Duration kTurnMax = Milliseconds(20);
  // So does one that runs slow: this part of the time for which the node has waited for a batch is taken off.
  static constexpr int kDriftShare = 100;

  uint64_t sent_at_us_ = 0;  // of the last batch
  Time read_at_;
  Time reading_since_;
  Duration lag_ = Duration::zero();
};

}  // namespace decree::rpc
