#pragma once
// `decree txn`: reads a transaction as text (format.h), and prints what it has done.

#include <string>

#include "decree/client.h"
#include "rpc/cli/commands.h"

namespace decree::rpc::cli {

// `file`: "-" is standard input. `options` has the header, the read mode and the budget.
int Transact(Client& client, const Output& output, const std::string& file, const v1::TxnRequest& options);

}  // namespace decree::rpc::cli
