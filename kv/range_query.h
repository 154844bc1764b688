#pragma once
// Answers a client's request for a range: filters, order, limits. kv.proto says what its fields mean.

#include "decree/v1/kv.pb.h"
#include "kv/view.h"
#include "paxos/base/status.h"

namespace decree::kv {

// Fills in the keys, `count`, `revision` and `next` of an empty page. It does a bounded amount of work, so a count may
// have a `next` too. For any thread.
//
// kOutOfRange: there is no such revision yet, or not any more. kFailedPrecondition: there is too much to sort.
Status ReadPage(const View& view, const v1::RangeRequest& request, v1::RangeResponse& page);

}  // namespace decree::kv
