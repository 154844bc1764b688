#pragma once
// Validates what a transaction adds to its operations: its shape, its compares, and that no key is written twice.

#include "decree/v1/log.pb.h"
#include "paxos/base/status.h"

namespace decree::kv {

// Validates an operation that is no transaction.
using OperationCheck = Status (*)(const v1::Command&);

// Errors are kInvalidArgument, and say where: "then 2: otherwise 1: the key is empty".
Status CheckTransaction(const v1::TransactionOperation& txn, OperationCheck check);

}  // namespace decree::kv
