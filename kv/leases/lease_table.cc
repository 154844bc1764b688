#include "kv/leases/lease_table.h"

#include <algorithm>
#include <optional>

#include <glog/logging.h>

#include "kv/keys/key_codec.h"
#include "kv/limits.h"
#include "paxos/base/byte_reader.h"

namespace decree::kv {
namespace {

constexpr uint64_t kNanosecondsPerMs = 1'000'000;
// Log time stays below 2^63, so deadlines cannot overflow.
static_assert(kLeaseTtlMaxMs * kNanosecondsPerMs < (uint64_t{1} << 63) - 1000 * kNanosecondsPerMs);

// Capped, so that a long lease does not expire much too late.
uint64_t DriftMarginMs(uint64_t ttl_ms) { return std::min<uint64_t>(ttl_ms / 10, 500); }

std::optional<LeaseRecord> DecodeLease(std::string_view bytes) {
  ByteReader reader(bytes);
  const LeaseRecord record{.ttl_ms = reader.U64(),
                           .deadline = paxos::LogTime(reader.U64()),
                           .keys = reader.U32(),
                           .key_bytes = reader.U32()};
  if (!reader.AtEnd() || record.ttl_ms < kLeaseTtlMinMs || record.ttl_ms > kLeaseTtlMaxMs) return std::nullopt;
  return record;
}

}  // namespace

void LeaseRecord::Renew(paxos::LogTime now) {
  deadline = paxos::LogTime(now.value() + (ttl_ms + DriftMarginMs(ttl_ms)) * kNanosecondsPerMs);
}

uint64_t LeaseRecord::RemainingMs(paxos::LogTime now) const {
  const uint64_t left_ms = IsOverdue(now) ? 0 : (deadline.value() - now.value()) / kNanosecondsPerMs;
  return left_ms - std::min(left_ms, DriftMarginMs(ttl_ms));
}

std::string LeaseRecord::Encode() const {
  std::string bytes;
  PutU64(bytes, ttl_ms);
  PutU64(bytes, deadline.value());
  PutU32(bytes, keys);
  PutU32(bytes, key_bytes);
  return bytes;
}

Status VisitStoredLeases(const Store::Snapshot& snapshot,
                         const std::function<void(uint64_t, const LeaseRecord&)>& visit) {
  bool is_valid = true;
  snapshot.Scan(LeaseKey(0), LeasesEnd(), [&](std::string_view key, std::string_view bytes) {
    const std::optional<LeaseRecord> record = DecodeLease(bytes);
    is_valid = record.has_value() && KindOf(key) == Kind::kLease && LeaseOf(key) != 0;
    if (is_valid) visit(LeaseOf(key), *record);
    return is_valid;
  });
  return is_valid ? OkStatus() : absl::DataLossError("the store's record of a lease is malformed");
}

std::vector<std::string> StoredKeysOfLease(const Store::Snapshot& snapshot, uint64_t lease) {
  const size_t count = DecodeLease(snapshot.Get(LeaseKey(lease)).value_or("")).value_or(LeaseRecord()).keys;
  std::vector<std::string> keys;
  if (count == 0) return keys;
  // Stopping at the count avoids a scan over the tombstones of the following leases.
  const std::string prefix = LeasedKey(lease, "");
  snapshot.Scan(prefix, LeasedKeysEnd(), [&](std::string_view key, std::string_view) {
    if (!key.starts_with(prefix)) return false;
    keys.emplace_back(key.substr(prefix.size()));
    return keys.size() < count;
  });
  CHECK_EQ(keys.size(), count) << "the store has lost keys of lease " << lease;
  return keys;
}

StatusOr<LeaseTable> LeaseTable::Load(const Store& store) {
  LeaseTable table;
  RETURN_IF_ERROR(VisitStoredLeases(*store.TakeSnapshot(),
                                    [&](uint64_t lease, const LeaseRecord& record) { table.Set(lease, record); }));
  return table;
}

const LeaseRecord* LeaseTable::Find(uint64_t lease) const {
  const auto found = by_id_.find(lease);
  return found == by_id_.end() ? nullptr : &found->second;
}

void LeaseTable::Set(uint64_t lease, const LeaseRecord& record) {
  LeaseRecord& stored = by_id_[lease];
  by_deadline_.erase({stored.deadline, lease});
  stored = record;
  by_deadline_.emplace(stored.deadline, lease);
}

void LeaseTable::Erase(uint64_t lease) {
  by_deadline_.erase({by_id_.at(lease).deadline, lease});
  by_id_.erase(lease);
}

}  // namespace decree::kv
