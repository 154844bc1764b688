#pragma once
// The settings of a node's watches.

#include <cstddef>

#include "paxos/base/time.h"

namespace decree::rpc {

struct WatchLimits {
  size_t watches_max = 100'000;
  Duration progress_every = Seconds(5);
  size_t ring_bytes = 16 << 20;
};

}  // namespace decree::rpc
