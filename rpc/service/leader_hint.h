#pragma once
// Tells a client which node to ask instead.

#include <string>

#include "paxos/core/replica.h"
#include "rpc/common/failure.h"

namespace decree::rpc {

// Adds the leader's id and address to the failure. If they are unknown and another node may help, says that instead.
void AddLeader(const paxos::Replica& replica, Failure& failure);

// This node does not lead; says who does.
Failure NotLeading(const paxos::Replica& replica);

// Why a node that is cut off cannot help.
std::string HearsNoQuorum(const paxos::Replica& replica);

}  // namespace decree::rpc
