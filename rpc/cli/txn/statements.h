#pragma once
// The compares and operations of a transaction's text (format.h), one on a line.

#include "decree/v1/kv.pb.h"
#include "paxos/base/status.h"
#include "rpc/cli/txn/words.h"

namespace decree::rpc::cli {

// These take the words that they know, and leave any others.
Status ParseCompare(Words& words, v1::Compare& compare);
Status ParseOperation(Words& words, v1::TxnOperation& operation);

}  // namespace decree::rpc::cli
