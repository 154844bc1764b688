#pragma once
// Defines every metric of /metrics. The table in docs/metrics.md is generated from the help texts.

#include <string>

#include "rpc/monitoring/node_snapshot.h"

namespace decree::rpc {

// `backup_marker` is the path of --backup-marker, or empty. Reads that file's time and /proc, so keep it off the loop.
std::string RenderMetrics(const NodeSnapshot& snapshot, const std::string& backup_marker, Time now);

}  // namespace decree::rpc
