#pragma once
// Asks nodes how they are.

#include <functional>
#include <string>
#include <vector>

#include "decree/client.h"
#include "paxos/base/status.h"

namespace decree::rpc::cli {

// An endpoint's answer, or why there is none.
struct NodeAnswer {
  std::string endpoint;
  StatusOr<v1::NodeStatusResponse> status;
};

// Why there is no answer.
std::string WhySilent(const NodeAnswer& answer);

// Calls `attempt` until it returns true or the client's timeout has passed. The client itself never retries a request
// for a node's status.
void RetryUntilTimeout(const Client& client, const std::function<bool()>& attempt);

// Asks all endpoints at once.
std::vector<NodeAnswer> AskAll(Client& client);

// Asks the other members, too, that those have named. A silent endpoint that is no member's address says so.
StatusOr<std::vector<NodeAnswer>> AskAllMembers(Client& client);

}  // namespace decree::rpc::cli
