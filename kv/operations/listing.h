#pragma once
// Reads a range within a transaction: filters, order and limit, by the heads alone.

#include <vector>

#include "decree/v1/log.pb.h"
#include "kv/keys/keys.h"

namespace decree::kv {

// Whether the range is read only up to the first key beyond its limit.
inline bool StopsAtLimit(const v1::RangeOperation& range) {
  return range.limit() != 0 && !range.with_total() && !range.reverse() && range.sort() == v1::RangeOperation::SORT_KEY;
}

// Fills in `listing`, and returns the keys whose records are told.
std::vector<Head> List(const v1::RangeOperation& range, Keys& keys, v1::CommandResult::Listing& listing);

}  // namespace decree::kv
