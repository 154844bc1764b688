#pragma once
// The commands `decree member ...`. What they mean is in paxos/core/protocol/member_change.h.

#include "decree/client.h"
#include "decree/v1/admin.pb.h"
#include "rpc/cli/commands.h"

namespace decree::rpc::cli {

// Prints the members as the leader knows them, or whoever answers if there is none.
int ListMembers(Client& client, const Output& output);
// Prints what to do on the machine that is to become a member, and the id that it will have.
int ExplainHowToAdd(Client& client, const Output& output);
// Prints the members after the change, when it is in force.
int ChangeMembers(Client& client, const Output& output, const v1::ChangeMembersRequest& request);

}  // namespace decree::rpc::cli
