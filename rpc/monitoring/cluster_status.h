#pragma once
// The JSON of /api/status: the whole cluster as one node sees it. It holds no keys or values.

#include <string>

#include "rpc/monitoring/node_snapshot.h"
#include "rpc/monitoring/peer_reports.h"

namespace decree::rpc {

std::string RenderClusterStatus(const NodeSnapshot& own, PeerReports::Reports reports, Time now);

}  // namespace decree::rpc
