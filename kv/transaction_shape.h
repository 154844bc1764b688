#pragma once
// What can be told from the shape of a transaction. `Txn` is a client's request or a command's operation, which name
// their parts alike.

#include <algorithm>
#include <cstddef>

#include "kv/error_reason.h"
#include "kv/limits.h"
#include "paxos/base/status.h"

namespace decree::kv {

// Visits all compares and operations, of both lists and at any depth.
template <typename Txn, typename OnCompare, typename OnOperation>
void VisitParts(const Txn& txn, const OnCompare& on_compare, const OnOperation& on_operation) {
  for (const auto& compare : txn.compares()) on_compare(compare);
  for (const auto* list : {&txn.then(), &txn.otherwise()}) {
    for (const auto& operation : *list) {
      on_operation(operation);
      if (operation.has_txn()) VisitParts(operation.txn(), on_compare, on_operation);
    }
  }
}

// Whether `test` holds for any operation.
template <typename Txn, typename Test>
bool HasOperation(const Txn& txn, const Test& test) {
  bool has = false;
  VisitParts(
      txn, [](const auto&) {}, [&](const auto& operation) { has = has || test(operation); });
  return has;
}

// Whether it writes nothing, whatever its compares yield.
template <typename Txn>
bool IsReadOnly(const Txn& txn) {
  return !HasOperation(txn, [](const auto& step) { return !step.has_get() && !step.has_range() && !step.has_txn(); });
}

// Says in which part of a transaction an error was found. `index` counts from 0.
inline Status At(const char* list, int index, const Status& status) {
  return status.ok() ? status : WithPrefix(StrCat(list, " ", index + 1, ": "), status);
}

// How large a list of operations is, with all that is nested in it.
struct ListSize {
  size_t compares = 0;
  size_t operations = 0;
  size_t depth = 0;  // it is not followed beyond kDepthMax

  template <typename List>
  void Add(const List& list, size_t level = 1) {
    depth = std::max(depth, level);
    if (level > kDepthMax) return;
    for (const auto& operation : list) {
      ++operations;
      if (!operation.has_txn()) continue;
      compares += operation.txn().compares().size();
      Add(operation.txn().then(), level + 1);
      Add(operation.txn().otherwise(), level + 1);
    }
  }
};

// kInvalidArgument if it is nested too deeply, or has too many compares or operations.
template <typename Txn>
Status CheckShape(const Txn& txn) {
  const auto exceeds = [](size_t count, const char* what, size_t most) {
    return WithReason(absl::InvalidArgumentError(StrCat("the transaction has ", count, what, "; the limit is ", most)),
                      ErrorReason::kTooManyOperations);
  };
  size_t compares = txn.compares().size();
  for (const auto* list : {&txn.then(), &txn.otherwise()}) {
    ListSize size;
    size.Add(*list);
    if (size.depth > kDepthMax) return exceeds(size.depth, " levels or more", kDepthMax);
    if (size.operations > kOperationsMax) return exceeds(size.operations, " operations in one list", kOperationsMax);
    compares += size.compares;
  }
  return compares <= kComparesMax ? OkStatus() : exceeds(compares, " compares", kComparesMax);
}

}  // namespace decree::kv
