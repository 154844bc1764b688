#pragma once
// Derives a cluster's verdict and problems from its nodes' status, for `decree health` and the status page.
//
// Each cause gives one problem, however many nodes notice it, and a remedy is named only if it can work in that state.

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "decree/v1/admin.pb.h"
#include "paxos/base/status.h"

namespace decree::rpc {

// The status of the node at a client address, or why it did not respond.
struct NodeAnswer {
  std::string endpoint;
  StatusOr<v1::NodeStatusResponse> status;
  // The node is known to keep up, although its status may be older than the others'.
  bool is_caught_up = false;
};

enum class Verdict { kHealthy, kDegraded, kReadOnly, kUnavailable };

struct Finding {
  v1::Problem problem;
  // The nodes that report it; empty if it follows from all responses together.
  std::set<uint32_t> reporters;
};

struct ClusterHealth {
  Verdict verdict = Verdict::kHealthy;
  std::vector<Finding> problems;  // empty exactly if the cluster is healthy
  std::vector<Finding> warnings;
};

// Members that are missing from `answers` were not asked, and do not count as failed.
ClusterHealth JudgeCluster(const std::vector<NodeAnswer>& answers);

// "healthy", "degraded", "read-only" or "unavailable".
const char* NameOf(Verdict verdict);
// Such as "n1, n3".
std::string NodeNames(const std::set<uint32_t>& nodes);
inline std::string NodeName(const v1::NodeStatusResponse& status) { return NodeNames({status.node()}); }
// For an endpoint that did not respond, the member that the others list at its address, or 0.
uint32_t NodeIdOf(const NodeAnswer& answer, const std::vector<NodeAnswer>& answers);

uint64_t NewestChosen(const std::vector<NodeAnswer>& answers);
// The number of chosen slots that this node has not applied.
uint64_t LagOf(const v1::NodeStatusResponse& status, uint64_t newest_chosen);

}  // namespace decree::rpc
