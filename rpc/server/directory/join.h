#pragma once
// Makes a machine a member of a cluster that runs (`decreed join`).
//
//   1. draws the incarnation of the directory to be, and writes it down
//   2. asks the cluster for a member of that incarnation, and learns its id
//   3. formats the directory for that id
//
// After a crash it is begun again: the cluster knows the incarnation, and gives the same id.

#include <memory>
#include <string>
#include <vector>

#include "paxos/base/status.h"
#include "paxos/fs/file_system.h"
#include "rpc/server/server_options.h"

namespace decree {
class Client;
}  // namespace decree

namespace decree::rpc {

// A client for `join` and `rebuild`, with the node's TLS files and its --user and password.
StatusOr<std::unique_ptr<Client>> ConnectAsOperator(const ServerOptions& server,
                                                    const std::vector<std::string>& endpoints);

// What to tell the operator. Errors say what to do; kInvalidArgument if the options are wrong.
StatusOr<std::string> JoinCluster(const ServerOptions& server, const JoinOptions& join, paxos::FileSystem& files);

}  // namespace decree::rpc
