#pragma once
// Lets a starting node ask the other members for its own addresses, before it binds its ports.
//
// The addresses may have changed while the node was stopped. It cannot learn that from the log first, because it
// receives the log at one of those ports.

#include "decree/v1/peer.pb.h"
#include "paxos/base/time.h"
#include "paxos/core/protocol/membership.h"
#include "paxos/core/replica.h"
#include "rpc/common/channel_arguments.h"
#include "rpc/peer/peer_hello.h"

namespace decree::rpc {

// Adds the caller's addresses to the reply to its greeting, if the replica knows them.
void AddCallerAddresses(const paxos::Replica& replica, v1::PeerHello& reply);

// Returns `self` with the addresses that the most advanced member reports, or unchanged if no member that responds is
// past `known_at`, the slot after which `members` was in force. Blocks for at most `timeout`.
paxos::Member ProbeOwnAddresses(const PeerIdentity& own, paxos::Member self, const paxos::Configuration& members,
                                paxos::Slot known_at, Duration timeout, const Credentials& credentials);

}  // namespace decree::rpc
