#include "rpc/service/kv/transactions.h"

#include <algorithm>

#include "kv/transaction_shape.h"
#include "rpc/limits/admission.h"
#include "rpc/service/kv/commands.h"

namespace decree::rpc {
namespace {

using absl::InvalidArgumentError;
using v1::TxnOperation;

// ---- Options ----

Status CheckLists(const v1::TxnRequest& request);

template <typename Request>
bool HasReadOptions(const Request& request) {
  return request.read() != v1::READ_MODE_LINEARIZABLE || request.has_freshness();
}

Status CheckRangeOptions(const v1::RangeRequest& range) {
  if (range.revision() == 0 && range.page_bytes() == 0 && range.skip() == 0 && !range.packed()) return Check(range);
  return InvalidArgumentError("a range in a transaction must not set revision, page_bytes, skip or packed");
}

Status CheckOptions(const TxnOperation& operation) {
  const auto has_header = [](const auto&... writes) { return (writes.has_header() || ...); };
  if (has_header(operation.put(), operation.delete_(), operation.delete_range(), operation.put_if_absent(),
                 operation.add(), operation.max(), operation.min(), operation.append(), operation.txn())) {
    return InvalidArgumentError("only the outermost transaction may have a header or a guard");
  }
  const auto has_mode = [](const auto&... reads) { return (HasReadOptions(reads) || ...); };
  if (has_mode(operation.get(), operation.range(), operation.txn()) || operation.get().no_forwarding() ||
      operation.range().no_forwarding()) {
    return InvalidArgumentError("only the outermost transaction may have a read mode or no_forwarding");
  }
  if (operation.has_range()) return CheckRangeOptions(operation.range());
  return operation.has_txn() ? CheckLists(operation.txn()) : OkStatus();
}

Status CheckLists(const v1::TxnRequest& request) {
  for (int i = 0; i < request.then_size(); ++i) RETURN_IF_ERROR(kv::At("then", i, CheckOptions(request.then(i))));
  for (int i = 0; i < request.otherwise_size(); ++i) {
    RETURN_IF_ERROR(kv::At("otherwise", i, CheckOptions(request.otherwise(i))));
  }
  return OkStatus();
}

// ---- Commands ----
// Field by field, so that none which this version does not know reaches the log, where a later one would heed it.

template <typename From, typename To>
void MoveBounds(From& from, To& to) {
  if (!from.first().empty()) to.mutable_first()->swap(*from.mutable_first());
  if (!from.end().empty()) to.mutable_end()->swap(*from.mutable_end());
  if (!from.prefix().empty()) to.mutable_prefix()->swap(*from.mutable_prefix());
}

void MoveCompare(v1::Compare& compare, v1::Comparison& comparison) {
  comparison.mutable_key()->swap(*compare.mutable_key());
  MoveBounds(compare, comparison);
  comparison.set_relation(static_cast<v1::Comparison::Relation>(compare.relation()));
  if (compare.has_value()) comparison.mutable_value()->swap(*compare.mutable_value());
  if (compare.has_version()) comparison.set_version(compare.version());
  if (compare.has_create_revision()) comparison.set_create_revision(compare.create_revision());
  if (compare.has_mod_revision()) comparison.set_mod_revision(compare.mod_revision());
  if (compare.has_lease()) comparison.set_lease(compare.lease());
  if (compare.has_exists()) comparison.set_exists(compare.exists());
  if (compare.has_number()) comparison.set_number(compare.number());
}

void MoveRange(v1::RangeRequest& request, v1::RangeOperation& range) {
  MoveBounds(request, range);
  range.set_limit(request.limit());
  range.set_reverse(request.reverse());
  range.set_keys_only(request.keys_only());
  range.set_count_only(request.count_only());
  range.set_with_total(request.with_total());
  range.set_min_create_revision(request.min_create_revision());
  range.set_max_create_revision(request.max_create_revision());
  range.set_min_mod_revision(request.min_mod_revision());
  range.set_max_mod_revision(request.max_mod_revision());
  range.set_sort(static_cast<v1::RangeOperation::Sort>(request.sort()));
}

v1::Command CommandOf(TxnOperation& operation) {
  if (operation.has_put()) return MakeCommand(*operation.mutable_put());
  if (operation.has_delete_()) return MakeCommand(*operation.mutable_delete_());
  if (operation.has_delete_range()) return MakeCommand(*operation.mutable_delete_range());
  if (operation.has_put_if_absent()) return MakeCommand(*operation.mutable_put_if_absent());
  if (operation.has_add()) return MakeCommand(*operation.mutable_add());
  if (operation.has_max()) return MakeCommand(*operation.mutable_max());
  if (operation.has_min()) return MakeCommand(*operation.mutable_min());
  if (operation.has_append()) return MakeCommand(*operation.mutable_append());
  v1::Command command;
  if (operation.has_get()) command.mutable_get()->mutable_key()->swap(*operation.mutable_get()->mutable_key());
  if (operation.has_range()) MoveRange(*operation.mutable_range(), *command.mutable_range());
  if (operation.has_txn()) MoveTransaction(*operation.mutable_txn(), *command.mutable_txn());
  return command;
}

}  // namespace

Status CheckOptions(const v1::TxnRequest& request) {
  RETURN_IF_ERROR(kv::CheckShape(request));
  RETURN_IF_ERROR(kv::CheckAtMost("the transaction's size in bytes", request.ByteSizeLong(), kv::kTransactionBytesMax));
  RETURN_IF_ERROR(CheckReadMode(request.read(), request.freshness()));
  if (HasReadOptions(request) && !kv::IsReadOnly(request)) {
    return InvalidArgumentError("a transaction that may write cannot have a read mode; leave it out");
  }
  return CheckLists(request);
}

void MoveTransaction(v1::TxnRequest& request, v1::TransactionOperation& txn) {
  for (v1::Compare& compare : *request.mutable_compares()) MoveCompare(compare, *txn.add_compares());
  for (TxnOperation& operation : *request.mutable_then()) *txn.add_then() = CommandOf(operation);
  for (TxnOperation& operation : *request.mutable_otherwise()) *txn.add_otherwise() = CommandOf(operation);
  txn.set_keys_max(request.keys_max());
  txn.set_bytes_max(request.bytes_max());
}

size_t ExtraBytesOf(const v1::TransactionOperation& txn) {
  constexpr size_t kCompareBytes = 256;
  constexpr size_t kToldRecordBytes = 48;  // its revision, in the copies that there are of a result
  size_t bytes = 0;
  size_t records = 0;
  kv::VisitParts(
      txn, [&](const v1::Comparison&) { bytes += kCompareBytes; },
      [&](const v1::Command& operation) {
        bytes += Admission::BytesOf(operation.range().limit() == 0 ? 0 : kv::kKeyBytesMax);
        if (operation.has_range()) records += kv::LimitOf(operation.range().limit(), kv::kBudgetKeys);
        if (operation.delete_range().return_previous()) records += kv::kBudgetKeys;
      });
  return bytes + std::min(records, kv::LimitOf(txn.keys_max(), kv::kBudgetKeys)) * kToldRecordBytes;
}

}  // namespace decree::rpc
