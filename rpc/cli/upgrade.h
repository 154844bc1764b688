#pragma once
// The command `decree upgrade finish`. What it means is in paxos/core/protocol/feature_level.h.

#include "decree/client.h"
#include "decree/v1/admin.pb.h"
#include "rpc/cli/commands.h"

namespace decree::rpc::cli {

int FinishUpgrade(Client& client, const Output& output, const v1::ChangeMembersRequest& request);

}  // namespace decree::rpc::cli
