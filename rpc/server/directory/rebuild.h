#pragma once
// Gives up a node's state, which is damaged or wrong, so that its next process takes in a sound one. What it has
// promised and accepted stays, so it remains the member that it is (rule 10).

#include <functional>
#include <string>
#include <vector>

#include "decree/v1/admin.pb.h"
#include "paxos/base/status.h"
#include "paxos/fs/file_system.h"
#include "paxos/log/files/identity.h"
#include "rpc/server/server_options.h"

namespace decree::rpc {

// Finds another node that could give this one its state, which must not end before `slot`. `members` is the newest
// configuration that this node knows.
using FindState =
    std::function<Status(const paxos::LogIdentity& self, const paxos::Configuration& members, paxos::Slot slot)>;
// Why the node that says so could not; empty if it could.
std::string WhyNoSource(const v1::NodeStatusResponse& status, const paxos::LogIdentity& self, paxos::Slot slot);
// Asks the members that run. `endpoints`: where they are; if empty, their addresses in `members`.
Status FindStateOfOthers(const paxos::LogIdentity& self, const paxos::Configuration& members, paxos::Slot slot,
                         const std::vector<std::string>& endpoints, const TlsOptions& tls = {});

// Text for the operator, on success. kFailedPrecondition if the log must not be trusted either, or nobody has the
// state: `find_state` is asked where the log alone would not do.
StatusOr<std::string> RebuildStore(const ServerOptions& server, paxos::FileSystem& files, const FindState& find_state);

}  // namespace decree::rpc
