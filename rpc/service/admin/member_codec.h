#pragma once
// Members, and changes of them, in their form on the wire.

#include "decree/v1/admin.pb.h"
#include "paxos/base/status.h"
#include "paxos/core/protocol/member_change.h"
#include "paxos/core/protocol/membership.h"

namespace decree::rpc {

v1::Member ToWire(const paxos::Member& member);
v1::FeatureLevel ToWire(const paxos::FeatureLevel& level);
// `own`: what this node's program speaks. kInvalidArgument says what is wrong with the request.
StatusOr<paxos::MemberChange> FromWire(const v1::ChangeMembersRequest& request, const paxos::FeatureLevel& own);
// The member that the change speaks of; kNoNode if it speaks of none, or adds one that is not there.
paxos::NodeId Subject(const paxos::MemberChange& change, const paxos::Configuration& after);

}  // namespace decree::rpc
