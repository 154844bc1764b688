#pragma once
// `decree status`: every node in one table.

#include <optional>

#include "decree/client.h"
#include "paxos/base/time.h"
#include "rpc/cli/commands.h"

namespace decree::rpc::cli {

// Asks all endpoints at once; a node that does not answer has a row with the reason. Problems that the nodes report, or
// that the cluster has as a whole, are printed below the table. With `watch`, repeats this after each such pause until
// the program is ended. Otherwise returns what `ExitCodeOf` says of the cluster's health.
int ShowStatus(Client& client, const Output& output, std::optional<Duration> watch);

}  // namespace decree::rpc::cli
