#pragma once
// Formats an empty data directory for `decreed run`.
//
// A lost volume looks just like a first start, and a node that has lost its promises must not return under its old id.
// So the node asks the other members, and meanwhile tells them that it has not begun:
//
//   any member has begun          join under a new id, and replace the member with this address
//   no member has begun           become a founder
//   a member does not respond     ask again
//
// A majority would not be enough: two new nodes beside one that is briefly silent would found a cluster that can never
// begin. Waiting for all costs nothing, because a cluster begins only when all its founders have met.

#include "paxos/base/status.h"
#include "rpc/server/server_options.h"

namespace decree::rpc {

// Does nothing to a formatted directory. Waits for the other members without a time limit.
Status Bootstrap(const ServerOptions& server, const BootstrapOptions& bootstrap);

}  // namespace decree::rpc
