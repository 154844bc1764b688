#pragma once
// Reads an etcd range, which has no size limit and an exact count, as pages of Decree's own ranges.

#include <functional>

#include "rpc/api/etcd/etcd_api.h"
#include "rpc/api/etcd/large_response.h"

namespace decree::rpc::etcd {

// `next` asks for the following page, and is null at the last one.
using OnRangePage = std::function<void(v1::RangeResponse& page, const std::function<void()>& next)>;
// Reads all pages from one snapshot. A failure ends `call`.
void ReadPages(EtcdApi& api, const AnyCallPtr& call, v1::RangeRequest request, const OnRangePage& on_page);

// The native request for the bounds, revision and read mode of a valid `request`. Fails `call` and returns nothing if
// the revision lies in the future.
std::optional<v1::RangeRequest> NativeRangeOf(EtcdApi& api, CallBase& call, const pb::RangeRequest& request);

// The references must live as long as `call`.
struct RangeJob {
  AnyCallPtr call;
  const pb::RangeRequest& request;  // valid
  pb::RangeResponse& response;      // gets everything but the header
  LargeResponse& large;
  // Whether `response` is the call's whole response, so that keys may go to `large` already encoded.
  bool is_outermost = true;
  // Gets the store's revision. A failure ends `call` instead.
  std::function<void(uint64_t revision)> done;
};

void ReadRange(EtcdApi& api, RangeJob job);

}  // namespace decree::rpc::etcd
