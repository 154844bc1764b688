#pragma once
// Remembers since when each of a node's problems has lasted.
//
// Passive, for one thread.

#include <map>
#include <utility>

#include "paxos/base/time.h"
#include "rpc/service/admin/node_problem.h"

namespace decree::rpc {

class ProblemAges {
 public:
  // Takes in the problems that there are at `now`. Those that are missing have ended. Call it regularly, because a
  // problem counts from when it was first seen here.
  void Update(const NodeProblems& problems, Time now);
  // How long this problem has lasted, which was there at the last update.
  Duration AgeOf(const NodeProblem& problem, Time now) const;

 private:
  using Kind = std::pair<v1::Problem::Code, uint32_t>;  // code and peer
  std::map<Kind, Time> since_;
};

}  // namespace decree::rpc
