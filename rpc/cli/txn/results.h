#pragma once
// Prints what a transaction has done.

#include <ostream>

#include <nlohmann/json.hpp>

#include "decree/v1/kv.pb.h"

namespace decree::rpc::cli {

// A line for each operation, and below it the records that it tells, indented and as `list` prints them.
void PrintResults(std::ostream& out, const v1::TxnRequest& request, const v1::TxnResponse& response);
// Without the header. Each result has `operation`, as TxnResult names it, and the fields that its own command prints.
nlohmann::json ToJson(const v1::TxnResponse& response);

}  // namespace decree::rpc::cli
