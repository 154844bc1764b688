#pragma once
// Commands and reads of all kinds, on a few keys that begin with "m". Their conditions are drawn near to what the
// model holds, so that some are met and some are not.

#include "paxos/base/random.h"
#include "tests/support/kv_model.h"

namespace decree::check {

v1::Command DrawCommand(Random& random, const KvModel& model);
// Has the model judge a range, a history or a transaction that is read from this view.
void ExpectRandomRead(Random& random, const KvModel& model, const kv::View& view);

}  // namespace decree::check
