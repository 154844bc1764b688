#pragma once
// The program `decreed`: a node of a Decree cluster.

#include "paxos/core/protocol/feature_level.h"

namespace decree::rpc {

// Returns the exit code. `speaks`: what this build understands, and its version.
int RunDecreed(int argc, char** argv, const paxos::FeatureLevel& speaks);

}  // namespace decree::rpc
