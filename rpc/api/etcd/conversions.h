#pragma once
// Converts single operations between etcd's messages and Decree's. Keys and values are moved where the source is
// mutable.

#include <optional>
#include <string>
#include <utility>

#include "decree/page_keys.h"
#include "etcd/rpc.pb.h"
#include "rpc/common/failure.h"
#include "rpc/service/kv/kv_service.h"

namespace decree::rpc::etcd {

namespace pb = etcdserverpb;

// The keys that `key` and `range_end` select. Neither bound is longer than a key may be.
kv::KeyRange RangeFrom(const std::string& key, const std::string& range_end);

template <typename Request>
bool IsSingleKey(const Request& request) {
  return request.range_end().empty() && request.key().size() <= kv::kKeyBytesMax;
}

template <typename Request, typename Native>
void CopyBounds(const Request& request, Native& native) {
  kv::KeyRange range = RangeFrom(request.key(), request.range_end());
  native.set_first(std::move(range.first));
  native.set_end(std::move(range.end));
}

// etcd's validation, before anything is executed.
std::optional<Failure> Validate(const pb::RangeRequest& request);
std::optional<Failure> Validate(const pb::PutRequest& request);
std::optional<Failure> Validate(const pb::DeleteRangeRequest& request);

void Convert(pb::PutRequest& request, v1::PutRequest& native);
void Convert(pb::DeleteRangeRequest& request, v1::DeleteRequest& native);
void Convert(const pb::DeleteRangeRequest& request, v1::DeleteRangeRequest& native);

void Convert(v1::KeyValue& native, pb::KeyValue& kv);
void Convert(const KeyView& native, pb::KeyValue& kv);
// These leave the header alone, and add to what a delete has found so far.
void Convert(v1::PutResponse& native, pb::PutResponse& response);
void Convert(v1::DeleteResponse& native, pb::DeleteRangeResponse& response);
void Convert(v1::DeleteRangeResponse& native, pb::DeleteRangeResponse& response);
void Convert(const pb::RangeRequest& request, v1::GetResponse& native, pb::RangeResponse& response);

// ---- The options of a range ----

bool HasFilters(const pb::RangeRequest& request);
bool PassesFilters(const pb::RangeRequest& request, const KeyView& kv);
// 0 if there is none.
uint32_t LimitOf(const pb::RangeRequest& request);
// Whether every key of the range must be examined. Otherwise the first in key order suffice, one more than the limit.
bool NeedsAllKeys(const pb::RangeRequest& request);
bool NeedsValues(const pb::RangeRequest& request);
// Sorts keys that have passed the filters, and applies the limit.
void SortAndLimit(const pb::RangeRequest& request, pb::RangeResponse& response);
// Applies `keys_only`.
void StripValues(const pb::RangeRequest& request, pb::RangeResponse& response);

}  // namespace decree::rpc::etcd
