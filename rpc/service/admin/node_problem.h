#pragma once
// A problem that a node reports in its status: a code for programs, and a line for the operator.

#include <string>
#include <utility>
#include <vector>

#include "decree/v1/admin.pb.h"

namespace decree::rpc {

struct NodeProblem {
  v1::Problem::Code code = v1::Problem::CODE_UNSPECIFIED;
  std::string text;
  uint32_t peer = 0;
};
using NodeProblems = std::vector<NodeProblem>;

inline void AddProblems(v1::Problem::Code code, std::vector<std::string> texts, NodeProblems& problems) {
  for (std::string& text : texts) problems.push_back({code, std::move(text)});
}

}  // namespace decree::rpc
