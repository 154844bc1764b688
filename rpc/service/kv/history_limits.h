#pragma once
// How much can still be read of the past.

#include <chrono>
#include <cstdint>

#include "paxos/base/time.h"

namespace decree::rpc {

struct HistoryLimits {
  bool is_compacted = true;  // false: all of it, until somebody asks for a compaction
  Duration time = std::chrono::hours(1);
  uint64_t revisions = 200'000;
};

}  // namespace decree::rpc
