#pragma once
// The number of files, connections included, that this process may have open, and how it is divided. The node would end
// if the log or LevelDB could not open a file, so clients get what the others leave.

#include <cstddef>
#include <cstdint>

#include "paxos/base/status.h"

namespace decree::rpc {

// Raises the process's soft limit as far as possible and returns it. Call it before LevelDB is used, which reads the
// limit only once.
uint64_t RaiseFileLimit();

struct FileShares {
  uint64_t limit = 0;
  int store = 0;       // LevelDB's files
  size_t peers = 0;    // connections from other nodes; this node opens as many to them
  size_t clients = 0;  // connections from clients
  size_t http = 0;     // HTTP connections, and new connections whose protocol is not known yet
};

// Divides the limit, giving as many files and connections as the options ask for where that is possible. An error names
// the limit that is needed.
StatusOr<FileShares> ShareFiles(uint64_t limit, int store_wanted, size_t clients_wanted);

}  // namespace decree::rpc
