#include "rpc/service/admin/problem_ages.h"

namespace decree::rpc {

void ProblemAges::Update(const NodeProblems& problems, Time now) {
  std::map<Kind, Time> since;
  for (const NodeProblem& problem : problems) {
    const Kind kind(problem.code, problem.peer);
    const auto known = since_.find(kind);
    since.emplace(kind, known == since_.end() ? now : known->second);
  }
  since_ = std::move(since);
}

Duration ProblemAges::AgeOf(const NodeProblem& problem, Time now) const {
  return now - since_.at({problem.code, problem.peer});
}

}  // namespace decree::rpc
