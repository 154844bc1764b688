#pragma once
// The memory for responses to clients. Each kind has its own budget, so that none can starve another.

#include <cstddef>

#include "rpc/limits/budget.h"

namespace decree::rpc {

struct ResponsePools {
  static constexpr size_t kDefaultLargeBytesMax = 128 << 20;

  explicit ResponsePools(Scheduler& loop, size_t large_max = kDefaultLargeBytesMax)
      : large_bytes_max(large_max),
        ordinary(loop, {}),
        events(loop, {.bytes_max = 64 << 20, .share = 1 << 20, .fault = "not read its watches"}),
        large(loop, {.bytes_max = large_max, .share = large_max, .turn_time = Duration::max()}),
        large_events(loop, {.bytes_max = large_max / 2, .share = large_max / 2, .turn_time = Duration::max()}) {}

  void Close() {
    for (Budget* const pool : {&ordinary, &events, &large, &large_events}) pool->Close();
  }

  const size_t large_bytes_max;
  Budget ordinary;
  Budget events;        // of watches and elections
  Budget large;         // for single responses of etcd's API that exceed a page
  Budget large_events;  // the same for the events of one revision
};

}  // namespace decree::rpc
