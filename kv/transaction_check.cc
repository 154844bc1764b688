#include "kv/transaction_check.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "kv/error_reason.h"
#include "kv/key_range.h"
#include "kv/operations/comparison.h"
#include "kv/operations/key_operations.h"
#include "kv/transaction_shape.h"

namespace decree::kv {
namespace {

using absl::InvalidArgumentError;

// An operation that may write a key, or else delete a range.
struct Write {
  const std::string* key = nullptr;
  KeyRange range{};
  bool deletes = false;
};
using Writes = std::vector<Write>;

// Of two deletes of one key, the second finds nothing to write.
bool Collide(const Write& one, const Write& other) {
  if (one.deletes) return !other.deletes && Collide(other, one);
  return other.key != nullptr ? *one.key == *other.key : other.range.Contains(*one.key);
}

Status CheckComparison(const v1::Comparison& comparison) {
  const bool has_range = RangeOf(comparison) != KeyRange();
  if (has_range == !comparison.key().empty()) {
    return InvalidArgumentError("give either a key, or the first, end or prefix of a range");
  }
  RETURN_IF_ERROR(has_range ? CheckRangeOf(comparison) : CheckKey(comparison.key()));
  if (!v1::Comparison::Relation_IsValid(comparison.relation())) {
    return InvalidArgumentError(
        StrCat("relation ", static_cast<int>(comparison.relation()), " is not known to this version"));
  }
  if (comparison.operand_case() == v1::Comparison::OPERAND_NOT_SET) {
    return InvalidArgumentError(
        "a compare needs an operand: a value, a number, a version, a revision, a lease, or existence");
  }
  if (comparison.has_exists() && IsByOrder(comparison))
    return InvalidArgumentError("existence can only be compared for equality");
  return CheckValue(comparison.value());
}

class TransactionCheck {
 public:
  explicit TransactionCheck(OperationCheck check) : check_(check) {}

  // These add what may be written to `writes`.
  Status Check(const v1::TransactionOperation& txn, Writes& writes) const {
    for (int i = 0; i < txn.compares_size(); ++i) RETURN_IF_ERROR(At("compare", i, CheckComparison(txn.compares(i))));
    // Only one of the two is carried out, so they cannot collide with each other.
    RETURN_IF_ERROR(CheckList("then", txn.then(), writes));
    return CheckList("otherwise", txn.otherwise(), writes);
  }

 private:
  Status CheckList(const char* name, const google::protobuf::RepeatedPtrField<v1::Command>& list,
                   Writes& writes) const {
    const size_t first = writes.size();
    for (int i = 0; i < list.size(); ++i) {
      const size_t own = writes.size();
      RETURN_IF_ERROR(At(name, i, CheckOperation(list[i], writes)));
      for (size_t added = own; added < writes.size(); ++added) {
        const auto collides = [&](const Write& earlier) { return Collide(earlier, writes[added]); };
        if (std::none_of(&writes[first], &writes[own], collides)) continue;
        return At(name, i,
                  WithReason(InvalidArgumentError("an earlier operation writes the same key; each may be written once"),
                             ErrorReason::kDuplicateKey));
      }
    }
    return OkStatus();
  }

  Status CheckOperation(const v1::Command& operation, Writes& writes) const {
    if (operation.has_guard()) return InvalidArgumentError("only the outermost transaction may have a guard");
    if (operation.has_txn()) {
      if (operation.txn().keys_max() == 0 && operation.txn().bytes_max() == 0) return Check(operation.txn(), writes);
      return InvalidArgumentError("only the outermost transaction may have a budget");
    }
    if (const std::string* const key = KeyWrittenBy(operation)) {
      writes.push_back({.key = key, .deletes = operation.has_delete_()});
    } else if (operation.has_delete_range()) {
      writes.push_back({.range = RangeOf(operation.delete_range()), .deletes = true});
    }
    return check_(operation);
  }

  const OperationCheck check_;
};

}  // namespace

Status CheckTransaction(const v1::TransactionOperation& txn, OperationCheck check) {
  RETURN_IF_ERROR(CheckShape(txn));
  Writes writes;
  return TransactionCheck(check).Check(txn, writes);
}

}  // namespace decree::kv
