#include "rpc/api/etcd/conversions.h"

#include <algorithm>
#include <compare>

#include "rpc/api/etcd/errors.h"

namespace decree::rpc::etcd {
namespace {

// The same bound for keys of legal length; empty if it lies above them all.
std::string ShortenBound(const std::string& bound) {
  return bound.size() <= kv::kKeyBytesMax ? bound : kv::PrefixEnd(bound.substr(0, kv::kKeyBytesMax));
}

std::strong_ordering CompareBy(pb::RangeRequest::SortTarget target, const pb::KeyValue& left,
                               const pb::KeyValue& right) {
  switch (target) {
    case pb::RangeRequest::VERSION:
      return left.version() <=> right.version();
    case pb::RangeRequest::CREATE:
      return left.create_revision() <=> right.create_revision();
    case pb::RangeRequest::MOD:
      return left.mod_revision() <=> right.mod_revision();
    case pb::RangeRequest::VALUE:
      return left.value() <=> right.value();
    default:
      return left.key() <=> right.key();
  }
}

}  // namespace

kv::KeyRange RangeFrom(const std::string& key, const std::string& range_end) {
  const std::string zero(1, '\0');
  kv::KeyRange range{.first = ShortenBound(key)};
  if (range.first.empty()) return {.first = zero, .end = zero};
  if (range_end != zero) range.end = ShortenBound(range_end.empty() ? key + zero : range_end);
  return range;
}

std::optional<Failure> Validate(const pb::RangeRequest& request) {
  if (request.key().empty()) return Invalid("key is not provided");
  const bool is_known = pb::RangeRequest::SortOrder_IsValid(request.sort_order()) &&
                        pb::RangeRequest::SortTarget_IsValid(request.sort_target());
  return is_known ? std::nullopt : std::optional(Invalid("invalid sort option"));
}

std::optional<Failure> Validate(const pb::PutRequest& request) {
  if (request.key().empty()) return Invalid("key is not provided");
  if (request.ignore_value() && !request.value().empty()) return Invalid("value is provided");
  if (request.ignore_lease() && request.lease() != 0) return Invalid("lease is provided");
  return std::nullopt;
}

std::optional<Failure> Validate(const pb::DeleteRangeRequest& request) {
  return request.key().empty() ? std::optional(Invalid("key is not provided")) : std::nullopt;
}

void Convert(pb::PutRequest& request, v1::PutRequest& native) {
  native.set_allocated_key(request.release_key());
  native.set_allocated_value(request.release_value());
  native.set_lease(request.lease());
  native.set_return_previous(request.prev_kv());
  native.set_keep_value(request.ignore_value());
  native.set_keep_lease(request.ignore_lease());
}

void Convert(pb::DeleteRangeRequest& request, v1::DeleteRequest& native) {
  native.set_allocated_key(request.release_key());
  native.set_return_previous(request.prev_kv());
}

void Convert(const pb::DeleteRangeRequest& request, v1::DeleteRangeRequest& native) {
  CopyBounds(request, native);
  native.set_return_previous(request.prev_kv());
  native.set_ignore_value_bytes(true);
}

void Convert(v1::KeyValue& native, pb::KeyValue& kv) {
  kv.set_allocated_key(native.release_key());
  kv.set_allocated_value(native.release_value());
  kv.set_create_revision(native.create_revision());
  kv.set_mod_revision(native.mod_revision());
  kv.set_version(native.version());
  kv.set_lease(native.lease());
}

void Convert(const KeyView& native, pb::KeyValue& kv) {
  kv.mutable_key()->assign(native.key);
  kv.mutable_value()->assign(native.value);
  kv.set_create_revision(native.create_revision);
  kv.set_mod_revision(native.mod_revision);
  kv.set_version(native.version);
  kv.set_lease(native.lease);
}

void Convert(v1::PutResponse& native, pb::PutResponse& response) {
  if (native.has_previous()) Convert(*native.mutable_previous(), *response.mutable_prev_kv());
}

void Convert(v1::DeleteResponse& native, pb::DeleteRangeResponse& response) {
  response.set_deleted(native.deleted() ? 1 : 0);
  if (native.has_previous()) Convert(*native.mutable_previous(), *response.add_prev_kvs());
}

void Convert(v1::DeleteRangeResponse& native, pb::DeleteRangeResponse& response) {
  response.set_deleted(response.deleted() + native.deleted());
  for (v1::KeyValue& previous : *native.mutable_previous()) Convert(previous, *response.add_prev_kvs());
}

void Convert(const pb::RangeRequest& request, v1::GetResponse& native, pb::RangeResponse& response) {
  if (!native.found()) return;
  response.set_count(1);
  if (request.count_only() || !PassesFilters(request, ViewOf(native.kv()))) return;
  Convert(*native.mutable_kv(), *response.add_kvs());
  StripValues(request, response);
}

bool HasFilters(const pb::RangeRequest& request) {
  return request.min_mod_revision() != 0 || request.max_mod_revision() != 0 || request.min_create_revision() != 0 ||
         request.max_create_revision() != 0;
}

bool PassesFilters(const pb::RangeRequest& request, const KeyView& kv) {
  const auto is_within = [](int64_t revision, int64_t min, int64_t max) {
    return revision >= min && (max == 0 || revision <= max);
  };
  return is_within(kv.mod_revision, request.min_mod_revision(), request.max_mod_revision()) &&
         is_within(kv.create_revision, request.min_create_revision(), request.max_create_revision());
}

uint32_t LimitOf(const pb::RangeRequest& request) { return std::clamp<int64_t>(request.limit(), 0, INT32_MAX); }

bool NeedsAllKeys(const pb::RangeRequest& request) {
  const bool is_sorted =
      request.sort_order() != pb::RangeRequest::NONE && request.sort_target() != pb::RangeRequest::KEY;
  return LimitOf(request) == 0 || HasFilters(request) || is_sorted;
}

bool NeedsValues(const pb::RangeRequest& request) {
  return !request.keys_only() || request.sort_target() == pb::RangeRequest::VALUE;
}

void SortAndLimit(const pb::RangeRequest& request, pb::RangeResponse& response) {
  auto& kvs = *response.mutable_kvs();
  std::stable_sort(kvs.pointer_begin(), kvs.pointer_end(), [&](const pb::KeyValue* left, const pb::KeyValue* right) {
    const std::strong_ordering order = CompareBy(request.sort_target(), *left, *right);
    return request.sort_order() == pb::RangeRequest::DESCEND ? std::is_gt(order) : std::is_lt(order);
  });
  const int limit = static_cast<int>(LimitOf(request));
  if (limit == 0 || kvs.size() <= limit) return;
  kvs.DeleteSubrange(limit, kvs.size() - limit);
  response.set_more(true);
}

void StripValues(const pb::RangeRequest& request, pb::RangeResponse& response) {
  if (!request.keys_only()) return;
  for (pb::KeyValue& kv : *response.mutable_kvs()) kv.set_allocated_value(nullptr);
}

}  // namespace decree::rpc::etcd
