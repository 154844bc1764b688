#pragma once
// A node's status as JSON, the same in `decree status --json` and in /api/status.

#include <cstdint>

#include <nlohmann/json.hpp>

#include "decree/v1/admin.pb.h"
#include "rpc/common/cluster_health.h"

namespace decree::rpc {

// `newest_chosen` is the highest chosen index of all nodes, from which the lag is measured.
nlohmann::json StatusToJson(const v1::NodeStatusResponse& status, uint64_t newest_chosen);
nlohmann::json ProblemsToJson(const google::protobuf::RepeatedPtrField<v1::Problem>& problems);

// The problems, then the warnings.
nlohmann::json FindingsToJson(const ClusterHealth& health);

}  // namespace decree::rpc
