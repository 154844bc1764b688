#pragma once
// `decree health`: prints a line for each node, the problems, and the verdict.

#include <cstdint>
#include <string>

#include "decree/client.h"
#include "rpc/cli/commands.h"
#include "rpc/cli/node_answers.h"
#include "rpc/common/cluster_health.h"

namespace decree::rpc::cli {

// Such as 2m5s.
std::string DurationText(uint64_t milliseconds);

// Prints a line for each problem and warning.
void PrintProblems(const ClusterHealth& health);

int ExitCodeOf(Verdict verdict);

int PrintHealth(Client& client, const Output& output);

}  // namespace decree::rpc::cli
