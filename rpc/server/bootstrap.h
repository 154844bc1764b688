#pragma once
// Formats an empty data directory for `decreed run`.
//
// A lost volume looks just like a first start, and a node that has lost its promises must not return under its old id.
// So the node asks the other members, and meanwhile tells them that it has not begun:
//
//   any member has begun          join under a new id, and replace the member with this address
//   a majority has not begun      become a founder
//   otherwise                     ask again
//
// A wrong guess, as when most volumes are lost at once, is still safe: a cluster begins only when all its founders have
// met, and a member that has begun rejects a reformatted one.

#include "paxos/base/status.h"
#include "rpc/server/server_options.h"

namespace decree::rpc {

// Does nothing to a formatted directory. Waits for the other members without a time limit.
Status Bootstrap(const ServerOptions& server, const BootstrapOptions& bootstrap);

}  // namespace decree::rpc
