#pragma once
// How fresh a read must be. `ReadMode` in kv.proto says what each mode promises.

#include <chrono>
#include <cstdint>
#include <string>
#include <utility>

#include "decree/v1/kv.pb.h"

namespace decree {

struct ReadOptions {
  ReadOptions(v1::ReadMode read_mode = v1::READ_MODE_LINEARIZABLE) : mode(read_mode) {}  // NOLINT: a mode will do

  // At any node, and no older than what this client has read or written. If no node that can be reached catches up
  // within 100 ms, the read fails, and `newest_revision` in the error's detail is the newest that there is.
  static ReadOptions Stale() { return v1::READ_MODE_STALE; }
  // Whatever some node has, at once and without a quorum. It may be older than what was read before.
  static ReadOptions Any() {
    ReadOptions options(v1::READ_MODE_STALE);
    options.monotonic = false;
    return options;
  }
  // No older than the answer whose header has this token.
  static ReadOptions AtLeast(std::string token) {
    ReadOptions options(v1::READ_MODE_AT_LEAST);
    options.at_least = std::move(token);
    return options;
  }
  // Misses no write that was completed longer ago.
  static ReadOptions Bounded(std::chrono::nanoseconds staleness_max) {
    ReadOptions options(v1::READ_MODE_BOUNDED);
    options.staleness_max = staleness_max;
    return options;
  }

  // For gets, ranges, histories and transactions that only read. `monotonic` is no part of a request.
  template <typename Request>
  void ApplyTo(Request& request) const {
    request.set_read(mode);
    request.clear_freshness();
    if (!at_least.empty()) request.mutable_freshness()->set_at_least(at_least);
    if (or_linearizable) request.mutable_freshness()->set_or_linearizable(true);
    const int64_t bound_us = std::chrono::duration_cast<std::chrono::microseconds>(staleness_max).count();
    if (bound_us > 0) request.mutable_freshness()->set_staleness_max_us(static_cast<uint64_t>(bound_us));
  }

  v1::ReadMode mode;
  // As in `Freshness` of kv.proto.
  std::string at_least;
  std::chrono::nanoseconds staleness_max{0};
  bool or_linearizable = false;
  // Whatever the mode, the read is no older than anything that the client has seen; see consistency.h.
  bool monotonic = true;
};

}  // namespace decree
