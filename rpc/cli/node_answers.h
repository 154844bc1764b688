#pragma once
// Asks nodes how they are.

#include <functional>
#include <string>
#include <vector>

#include "decree/client.h"
#include "paxos/base/status.h"
#include "rpc/common/cluster_health.h"

namespace decree::rpc::cli {

// The ports of deploy/cluster.sh. `decreed dev` has only the first.
inline const std::vector<std::string> kDefaultEndpoints = {"127.0.0.1:7001", "127.0.0.1:7002", "127.0.0.1:7003"};

// Why there is no answer.
std::string WhySilent(const NodeAnswer& answer);

// Calls `attempt` until it returns true or the client's timeout has passed. The client itself never retries a request
// for a node's status.
void RetryUntilTimeout(const Client& client, const std::function<bool()>& attempt);

// Asks all endpoints at once. Omits the unused default endpoints if the first is a cluster of one node.
std::vector<NodeAnswer> AskAll(Client& client);

// Asks the other members, too, that those have named.
StatusOr<std::vector<NodeAnswer>> AskAllMembers(Client& client);

}  // namespace decree::rpc::cli
