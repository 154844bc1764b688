#pragma once
// Makes a backup of the data directory of a node that does not run: the way back when too few nodes are left to go on.

#include <string>

#include "paxos/base/status.h"
#include "paxos/fs/file_system.h"
#include "rpc/server/server_options.h"

namespace decree::rpc {

// Text for the operator, on success. What the node has written stays as it is.
StatusOr<std::string> BackUpDirectory(const ServerOptions& server, const std::string& file, paxos::FileSystem& files);

}  // namespace decree::rpc
