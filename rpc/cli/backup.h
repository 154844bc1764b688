#pragma once
// `decree backup`: writes the whole state of a cluster to a file, and tells what such a file holds.

#include <string>

#include "decree/client.h"
#include "rpc/cli/commands.h"

namespace decree::rpc::cli {

// Reads one node, a follower if there is one, and begins anew with another if that goes away. "-" means standard
// output.
int Backup(Client& client, const Output& output, const std::string& file);
// Reads the whole file again. "-" means standard input.
int VerifyBackup(const Output& output, const std::string& file);

}  // namespace decree::rpc::cli
