#pragma once
// Turns a client's transaction into a command, operation by operation. Its answer is made in answers.h.

#include <cstddef>

#include "decree/v1/kv.pb.h"
#include "decree/v1/log.pb.h"
#include "paxos/base/status.h"

namespace decree::rpc {

// Validates what the command will not show: options that have no meaning where they stand. Errors are
// kInvalidArgument.
Status CheckOptions(const v1::TxnRequest& request);
// Moves keys and values out of the request.
void MoveTransaction(v1::TxnRequest& request, v1::TransactionOperation& txn);
// The memory that a transaction and its result may take beyond their bytes on the wire. Each of its operations counts
// like a request, so that transactions put no more writes into a slot than requests can.
size_t ExtraBytesOf(const v1::TransactionOperation& txn);

}  // namespace decree::rpc
