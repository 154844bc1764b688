#pragma once
// How one page of a range leads to the next. Client and server both use this.

#include <cstdint>

#include "decree/page_keys.h"
#include "decree/v1/kv.pb.h"

namespace decree::rpc {

// Turns the request that `page` has answered into that for the next page, at the same revision. False after the last.
inline bool ContinueAfter(const v1::RangeResponse& page, v1::RangeRequest& request) {
  if (page.next().empty()) return false;
  request.set_revision(page.revision());
  if (request.sort() != v1::RangeRequest::SORT_KEY) {
    request.set_skip(request.skip() + static_cast<uint32_t>(PageKeys(page).size()));
  } else if (request.reverse()) {
    request.set_end(page.next());
  } else {
    request.set_first(page.next());
  }
  return true;
}

// The same where the request's `limit` is for all pages together.
inline bool ContinueWithinLimit(const v1::RangeResponse& page, v1::RangeRequest& request) {
  if (request.limit() != 0) {
    // Nodes before version 0.3.0 tell no count.
    const uint64_t keys = request.count_only() ? page.count() : static_cast<uint64_t>(PageKeys(page).size());
    if (keys >= request.limit()) return false;
    request.set_limit(request.limit() - static_cast<uint32_t>(keys));
  }
  return ContinueAfter(page, request);
}

}  // namespace decree::rpc
