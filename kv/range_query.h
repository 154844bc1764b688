#pragma once
// Answers a client's request for a range of keys, with filters, order and limits, or for a range of one key's changes.
// kv.proto says what their fields mean.

#include <cstddef>

#include "decree/v1/kv.pb.h"
#include "kv/view.h"
#include "paxos/base/status.h"

namespace decree::kv {

// Fills in the keys, `count`, `revision` and `next` of an empty page. It does a bounded amount of work, so a count may
// have a `next` too. For any thread.
//
// kOutOfRange: there is no such revision yet, or not any more. kFailedPrecondition: there is too much to sort.
Status ReadPage(const View& view, const v1::RangeRequest& request, v1::RangeResponse& page);
// The same for a short page, which takes a sixteenth of the time and memory at most. False if the page is not short,
// or if there is an error; what it holds then is of no use.
inline constexpr size_t kShortPagesPerPage = 16;
bool ReadShortPage(const View& view, const v1::RangeRequest& request, v1::RangeResponse& page);
// Like the first, for `changes`, `next` and `oldest_revision`.
Status ReadPage(const View& view, const v1::HistoryRequest& request, v1::HistoryResponse& page);

}  // namespace decree::kv
