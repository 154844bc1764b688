#pragma once
// Formats the data directory of a node of a new cluster that begins with the contents of a backup.
//
// After a crash the same command begins anew, and after an error the directory is as empty as it was.
//
// Every first member is restored from the same file: a node of another one, or one that was merely formatted, does not
// fit the others, and is refused.

#include <string>

#include "paxos/base/status.h"
#include "paxos/fs/file_system.h"
#include "rpc/server/server_options.h"

namespace decree::rpc {

// Text for the operator, on success.
StatusOr<std::string> RestoreBackup(const ServerOptions& server, const InitOptions& init, const std::string& file,
                                    paxos::FileSystem& files);

}  // namespace decree::rpc
