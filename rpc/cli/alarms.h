#pragma once
// The commands `decree alarm ...`. What the alarms mean is in paxos/core/protocol/alarm.h.

#include "decree/client.h"
#include "rpc/cli/commands.h"

namespace decree::rpc::cli {

// Prints the alarms that any node knows. kImpaired if there are any.
int ListAlarms(Client& client, const Output& output);
// Ends them all, and prints which.
int ClearAlarms(Client& client, const Output& output);

}  // namespace decree::rpc::cli
