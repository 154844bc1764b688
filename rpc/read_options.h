#pragma once
// How fresh a read must be, for requests of any kind. `ReadMode` in kv.proto says what each mode promises.

#include <chrono>
#include <cstdint>
#include <string>
#include <utility>

#include "decree/v1/kv.pb.h"
#include "paxos/base/time.h"

namespace decree::rpc {

// Whether any node may answer from its own state, without a leader.
inline bool IsLocal(v1::ReadMode mode) { return mode != v1::READ_MODE_LINEARIZABLE && mode != v1::READ_MODE_QUORUM; }

// As the programs call it.
inline const char* NameOf(v1::ReadMode mode) {
  switch (mode) {
    case v1::READ_MODE_STALE:
      return "stale";
    case v1::READ_MODE_QUORUM:
      return "quorum";
    case v1::READ_MODE_AT_LEAST:
      return "at-least";
    case v1::READ_MODE_BOUNDED:
      return "bounded";
    default:
      return "linearizable";
  }
}

struct ReadOptions {
  ReadOptions(v1::ReadMode read_mode = v1::READ_MODE_LINEARIZABLE) : mode(read_mode) {}  // NOLINT: a mode will do

  // No older than the answer whose header has this token.
  static ReadOptions AtLeast(std::string token) {
    ReadOptions options(v1::READ_MODE_AT_LEAST);
    options.at_least = std::move(token);
    return options;
  }
  // Misses no write that was completed longer ago.
  static ReadOptions Bounded(Duration staleness_max) {
    ReadOptions options(v1::READ_MODE_BOUNDED);
    options.staleness_max = staleness_max;
    return options;
  }

  // For gets, ranges, histories and transactions that only read.
  template <typename Request>
  void ApplyTo(Request& request) const {
    request.set_read(mode);
    if (!at_least.empty()) request.mutable_freshness()->set_at_least(at_least);
    if (or_linearizable) request.mutable_freshness()->set_or_linearizable(true);
    const int64_t bound_us = std::chrono::duration_cast<std::chrono::microseconds>(staleness_max).count();
    if (bound_us > 0) request.mutable_freshness()->set_staleness_max_us(static_cast<uint64_t>(bound_us));
  }

  v1::ReadMode mode;
  // As in `Freshness` of kv.proto.
  std::string at_least;
  Duration staleness_max = Duration::zero();
  bool or_linearizable = false;
};

}  // namespace decree::rpc
