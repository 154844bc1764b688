#pragma once
// Deadlines for gRPC.

#include <grpc/support/time.h>

#include "paxos/base/time.h"

namespace decree::rpc {

// On the monotonic clock, so that setting the wall clock does not move it.
inline gpr_timespec DeadlineIn(Duration wait) {
  return gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC), gpr_time_from_nanos(wait.count(), GPR_TIMESPAN));
}

}  // namespace decree::rpc
