#include "kv/operations/needs.h"

#include <algorithm>
#include <span>

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

#include "kv/operations/comparison.h"
#include "kv/operations/key_operations.h"
#include "kv/operations/listing.h"
#include "kv/transaction_shape.h"

namespace decree::kv {
namespace {

constexpr int kKeyField = v1::PutOperation::kKeyFieldNumber;  // of every operation on one key, and of a guard
constexpr int kNoField = 0;

// However few keys a range has, LevelDB may have to pass many that were deleted.
constexpr size_t kRangeWorkMin = 512 << 10;
// Of each range in a transaction, for finding its beginning.
constexpr size_t kSeekWork = 16 << 10;
// The ranges of a transaction share one budget, and nobody knows beforehand which will use it. So many budgets are read
// ahead, in equal parts: enough for a range each in its compares and its two lists. The rest is read when it is needed.
constexpr size_t kBudgetsAhead = 3;

size_t WorkOf(const v1::AppendOperation& append) { return LimitOf(append.length_max(), kBaseValueBytesMax); }
size_t WorkOfRange(size_t keys_max) { return std::max(kRangeWorkMin, LimitOf(keys_max, kBudgetKeys) * kDeletionWork); }

size_t WorkOf(const v1::TransactionOperation& txn) {
  size_t ranges = 0;
  size_t value_bytes = 0;
  VisitParts(
      txn,
      [&](const v1::Comparison& comparison) {
        if (IsOfRange(comparison)) ++ranges;
        if (comparison.has_value() && (IsOfRange(comparison) || IsByOrder(comparison))) value_bytes += kValueBytesMax;
      },
      [&](const v1::Command& operation) {
        if (operation.has_range() || operation.has_delete_range()) ++ranges;
        if (operation.has_append()) value_bytes += WorkOf(operation.append());
        if (operation.put().keep_value()) value_bytes += kValueBytesMax;
      });
  const size_t of_ranges = ranges == 0 ? 0 : WorkOfRange(txn.keys_max()) + ranges * kSeekWork;
  return std::min(kWorkMax, of_ranges + std::min(value_bytes, LimitOf(txn.bytes_max(), kBudgetBytes)));
}

// Calls `visit` with the number and the bytes of each field that has a length, until it returns false.
template <typename Visit>
void VisitFields(std::string_view message, const Visit& visit) {
  using google::protobuf::internal::WireFormatLite;
  google::protobuf::io::CodedInputStream input(reinterpret_cast<const uint8_t*>(message.data()),
                                               static_cast<int>(message.size()));
  while (const uint32_t tag = input.ReadTag()) {
    if (WireFormatLite::GetTagWireType(tag) != WireFormatLite::WIRETYPE_LENGTH_DELIMITED) {
      if (!WireFormatLite::SkipField(&input, tag)) return;
      continue;
    }
    uint32_t size = 0;
    if (!input.ReadVarint32(&size)) return;
    const std::string_view field = message.substr(static_cast<size_t>(input.CurrentPosition()), size);
    if (field.size() < size || !visit(WireFormatLite::GetTagFieldNumber(tag), field)) return;
    if (!input.Skip(static_cast<int>(size))) return;
  }
}

// The key of an operation, whose value is compared with that in `expected_field`.
Lookup LookupIn(std::string_view operation, int expected_field = kNoField) {
  Lookup lookup;
  VisitFields(operation, [&](int number, std::string_view bytes) {
    if (number == kKeyField) lookup.key = bytes;
    if (number == expected_field) {
      lookup.value_bytes_first = bytes.size();
      lookup.value_bytes_end = bytes.size() + 1;
    }
    return expected_field != kNoField || lookup.key.empty();
  });
  return lookup;
}

void AddAppend(std::string_view bytes, Needs& needs) {
  v1::AppendOperation append;
  if (!append.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return;
  needs.keys.push_back({.key = LookupIn(bytes).key, .value_bytes_end = WorkOf(append)});
  needs.work += WorkOf(append);
}

RangeLookup LookupOf(const v1::DeleteRangeOperation& del) {
  return {.range = RangeOf(del), .keys_max = LimitOf(del.keys_max(), kBudgetKeys)};
}

void AddDeleteRange(std::string_view bytes, Needs& needs) {
  v1::DeleteRangeOperation del;
  if (!del.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return;
  needs.ranges.push_back(LookupOf(del));
  needs.work += WorkOfRange(del.keys_max());
}

void AddComparison(const v1::Comparison& comparison, Needs& needs) {
  if (IsOfRange(comparison)) {
    needs.ranges.push_back({.range = RangeOf(comparison),
                            .keys_max = comparison.has_exists() ? 0 : kBudgetKeys,
                            .reads_values = comparison.has_value() || comparison.has_number()});
  } else if (comparison.has_number()) {
    needs.keys.push_back({.key = comparison.key(), .value_bytes_end = kNumberBytesMax + 1});
  } else if (!comparison.has_value()) {
    needs.keys.push_back({.key = comparison.key()});
  } else if (IsByOrder(comparison)) {
    needs.keys.push_back({.key = comparison.key(), .value_bytes_end = kValueBytesMax + 1});
  } else {
    const size_t size = comparison.value().size();
    needs.keys.push_back({.key = comparison.key(), .value_bytes_first = size, .value_bytes_end = size + 1});
  }
}

void AddOperation(const v1::Command& operation, Needs& needs) {
  if (const std::string* const key = KeyWrittenBy(operation)) {
    Lookup lookup{.key = *key};
    if (operation.has_counter()) lookup.value_bytes_end = kNumberBytesMax + 1;
    if (operation.has_append()) lookup.value_bytes_end = WorkOf(operation.append());
    if (operation.put().keep_value()) lookup.value_bytes_end = kValueBytesMax + 1;
    needs.keys.push_back(lookup);
  } else if (operation.has_get()) {
    needs.keys.push_back({.key = operation.get().key()});
  } else if (operation.has_range()) {
    const v1::RangeOperation& range = operation.range();
    needs.ranges.push_back({.range = RangeOf(range), .keys_max = StopsAtLimit(range) ? range.limit() : kBudgetKeys});
  } else if (operation.has_delete_range()) {
    needs.ranges.push_back(LookupOf(operation.delete_range()));
  }
}

void AddTransaction(std::string_view bytes, Needs& needs) {
  v1::TransactionOperation& txn = needs.transactions.emplace_front();
  if (!txn.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return;
  const size_t first = needs.ranges.size();
  VisitParts(
      txn, [&](const v1::Comparison& comparison) { AddComparison(comparison, needs); },
      [&](const v1::Command& operation) { AddOperation(operation, needs); });
  const size_t parts = std::max(needs.ranges.size() - first, kBudgetsAhead);
  for (RangeLookup& lookup : std::span(needs.ranges).subspan(first)) {
    lookup.keys_max = std::min(lookup.keys_max, LimitOf(txn.keys_max(), kBudgetKeys) * kBudgetsAhead / parts);
    lookup.bytes_max = LimitOf(txn.bytes_max(), kBudgetBytes) * kBudgetsAhead / parts;
  }
  needs.work += WorkOf(txn);
}

void AddPut(std::string_view bytes, Needs& needs) {
  Lookup& lookup = needs.keys.emplace_back(LookupIn(bytes));
  // A put that keeps the value carries none, so a longer one need not be parsed.
  constexpr size_t kOptionBytesMax = 24;
  if (bytes.size() > lookup.key.size() + kOptionBytesMax) return;
  v1::PutOperation put;
  if (!put.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())) || !put.keep_value()) return;
  lookup.value_bytes_end = kValueBytesMax + 1;
  needs.work += kValueBytesMax;
}

void AddRevoked(std::string_view bytes, Needs& needs) {
  // A RevokeLeaseOperation parses as a list of one id.
  v1::LeaseIds ids;
  if (!ids.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return;
  needs.revoked.insert(needs.revoked.end(), ids.leases().begin(), ids.leases().end());
}

void AddField(int number, std::string_view bytes, Needs& needs) {
  switch (number) {
    case v1::Command::kPutFieldNumber:
      return AddPut(bytes, needs);
    case v1::Command::kRevokeLeaseFieldNumber:
    case v1::Command::kExpireLeasesFieldNumber:
      return AddRevoked(bytes, needs);
    case v1::Command::kGuardFieldNumber:
    case v1::Command::kDeleteFieldNumber:
      return needs.keys.push_back(LookupIn(bytes));
    case v1::Command::kCompareAndSwapFieldNumber:
      return needs.keys.push_back(LookupIn(bytes, v1::CompareAndSwapOperation::kExpectedValueFieldNumber));
    case v1::Command::kCompareAndDeleteFieldNumber:
      return needs.keys.push_back(LookupIn(bytes, v1::CompareAndDeleteOperation::kExpectedValueFieldNumber));
    case v1::Command::kCounterFieldNumber:
      return needs.keys.push_back({.key = LookupIn(bytes).key, .value_bytes_end = kNumberBytesMax + 1});
    case v1::Command::kAppendFieldNumber:
      return AddAppend(bytes, needs);
    case v1::Command::kDeleteRangeFieldNumber:
      return AddDeleteRange(bytes, needs);
    case v1::Command::kTxnFieldNumber:
      return AddTransaction(bytes, needs);
    default:
      return;
  }
}

}  // namespace

size_t WorkOf(const v1::Command& command) {
  if (command.has_append()) return WorkOf(command.append());
  if (command.put().keep_value()) return kValueBytesMax;
  if (command.has_txn()) return WorkOf(command.txn());
  return command.has_delete_range() ? WorkOfRange(command.delete_range().keys_max()) : 0;
}

bool ChangesRights(std::string_view command) {
  int operation = 0;
  VisitFields(command, [&operation](int number, std::string_view) {
    operation = number;
    return number == v1::Command::kGuardFieldNumber;
  });
  return operation == v1::Command::kAuthFieldNumber;
}

void Needs::Add(std::string_view command) {
  VisitFields(command, [this](int number, std::string_view bytes) {
    AddField(number, bytes, *this);
    return number == v1::Command::kGuardFieldNumber;  // The operation comes last.
  });
}

}  // namespace decree::kv
