#pragma once
// `decree cas --with`: the loop of reading a key, computing its new value and swapping that in.

#include <string>

#include "decree/client.h"
#include "rpc/cli/commands.h"

namespace decree::rpc::cli {

// `command` is run by the shell, with the key's value as its input (none if there is no such key), and prints the new
// one. It is run again whenever another write has come first, until the client's time limit has passed. If it fails,
// nothing is written. `swap` has the key and the guard.
int Update(Client& client, const Output& output, v1::CompareAndSwapRequest swap, const std::string& command);

}  // namespace decree::rpc::cli
