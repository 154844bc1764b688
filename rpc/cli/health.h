#pragma once
// How a cluster is, judged by what its nodes say; and `decree health`, which tells it in a line for each node.

#include <cstdint>
#include <string>
#include <vector>

#include "decree/client.h"
#include "rpc/cli/commands.h"
#include "rpc/cli/node_answers.h"

namespace decree::rpc::cli {

// The newest slot that any of them knows to be chosen.
uint64_t NewestChosen(const std::vector<NodeAnswer>& answers);
// Such as n1.
std::string NodeName(const v1::NodeStatusResponse& status);
// Such as 2m5s.
std::string DurationText(uint64_t milliseconds);

// How many slots are known to be chosen that this node has not applied.
uint64_t LagOf(const v1::NodeStatusResponse& status, uint64_t newest_chosen);

enum class Grade {
  kWell,
  kImpaired,   // the cluster serves, but something is wrong
  kNoService,  // none of the nodes can have a write carried out
};

struct Health {
  Grade grade = Grade::kWell;
  // What the nodes say is wrong, once for all who say the same, and what only the sum of their answers shows. Nodes
  // that do not answer have no line.
  std::vector<std::string> of_nodes;
  std::vector<std::string> of_cluster;
  // These do not affect the grade. The text names the node that gives the warning.
  std::vector<v1::Problem> warnings;
};
Health Judge(const std::vector<NodeAnswer>& answers);

// A line for each.
void PrintProblems(const Health& health);

int ExitCodeOf(Grade grade);

// Prints a line for each node, and what is wrong with the cluster as a whole.
int PrintHealth(Client& client, const Output& output);

}  // namespace decree::rpc::cli
