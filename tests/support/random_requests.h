#pragma once
// Commands and ranges of all kinds, on a few keys that begin with "m". Their conditions are drawn near to what the
// model holds, so that some are met and some are not.

#include "paxos/base/random.h"
#include "tests/support/kv_model.h"

namespace decree::check {

v1::Command DrawCommand(Random& random, const KvModel& model);
v1::RangeRequest DrawRange(Random& random, const KvModel& model);

}  // namespace decree::check
