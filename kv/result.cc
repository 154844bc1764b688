#include "kv/result.h"

#include <algorithm>
#include <cstdint>

#include "kv/limits.h"
#include "paxos/base/byte_reader.h"

namespace decree::kv {
namespace {

void PutResult(std::string& out, const v1::CommandResult& result);

void PutTransaction(std::string& out, const v1::TransactionResult& txn) {
  PutU8(out, txn.succeeded() ? 1 : 0);
  for (const v1::TransactionResult::Step& step : txn.steps()) {
    PutU32(out, step.records());
    PutResult(out, step.result());
  }
  for (const uint64_t revision : txn.revisions()) PutU64(out, revision);
  for (const uint32_t sub : txn.sub_revisions()) PutU32(out, sub);
}

void PutDetail(std::string& out, const v1::CommandResult& result) {
  if (result.has_numbers()) {
    PutU64(out, static_cast<uint64_t>(result.numbers().before()));
    PutU64(out, static_cast<uint64_t>(result.numbers().after()));
  } else if (result.has_range()) {
    PutU32(out, result.range().keys());
    out += result.range().next();
  } else if (result.has_guard_key()) {
    PutU64(out, result.guard_key().mod_revision());
  } else if (result.has_txn()) {
    PutTransaction(out, result.txn());
  } else if (result.has_listing()) {
    PutU32(out, result.listing().count());
    PutString(out, result.listing().next());
    if (result.listing().total() != 0) PutU32(out, result.listing().total());
  } else if (result.has_leases()) {
    PutU64(out, result.leases().granted());
    for (const uint64_t ttl_ms : result.leases().ttls_ms()) PutU64(out, ttl_ms);
  }
}

// What later feature levels have added is left out where it is 0, so that all versions agree on older results.
void PutResult(std::string& out, const v1::CommandResult& result) {
  PutU8(out, static_cast<uint8_t>(result.refusal()));
  PutU64(out, result.revision());
  PutU8(out, static_cast<uint8_t>((result.found() ? 1 : 0) | (result.changed() ? 2 : 0)));
  PutU64(out, result.version());
  PutU64(out, result.previous_revision());
  PutU32(out, result.previous_value_bytes());
  PutU64(out, result.session());
  if (result.has_settled()) PutString(out, ResultBytes(result.settled()));
  if (result.oldest_revision() != 0) PutU64(out, result.oldest_revision());
  if (result.previous_sub_revision() != 0) PutU32(out, result.previous_sub_revision());
  if (result.refused_operation() != 0) PutU32(out, result.refused_operation());
  PutDetail(out, result);
}

}  // namespace

std::string ResultBytes(const v1::CommandResult& result) {
  constexpr size_t kUsualBytes = 64;
  std::string out;
  out.reserve(kUsualBytes);
  PutResult(out, result);
  return out;
}

bool TellsRecords(const v1::CommandResult& result) {
  const v1::CommandResult& telling = Telling(result);
  return telling.previous_revision() != 0 || telling.range().tells() || telling.txn().revisions_size() > 0;
}

size_t RecordBytesOf(const v1::CommandResult& result) {
  const v1::CommandResult& telling = Telling(result);
  return telling.range().tells() ? kBudgetBytes : telling.previous_value_bytes() + telling.txn().record_bytes();
}

std::vector<Revision> ChangesToldBy(const v1::CommandResult& result) {
  const v1::CommandResult& telling = Telling(result);
  if (telling.previous_revision() != 0) {
    return {{.main = telling.previous_revision(), .sub = telling.previous_sub_revision()}};
  }
  const v1::TransactionResult& txn = telling.txn();
  std::vector<Revision> changes;
  // The result may be another node's.
  for (int i = 0; i < std::min(txn.revisions_size(), txn.sub_revisions_size()); ++i) {
    changes.push_back({.main = txn.revisions(i), .sub = txn.sub_revisions(i)});
  }
  return changes;
}

}  // namespace decree::kv
