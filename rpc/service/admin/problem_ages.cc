#include "rpc/service/admin/problem_ages.h"

#include <cctype>
#include <utility>

namespace decree::rpc {
namespace {

// The text without what may change while the problem stays: its figures, as in "only 300 MiB are free", but not names
// of nodes like n2, and the reason that may follow "no connection to n2 at HOST:PORT".
std::string KindOf(const NodeProblem& whole) {
  const std::string problem =
      whole.code == v1::Problem::CODE_PEER_UNREACHABLE ? whole.text.substr(0, whole.text.find(": ")) : whole.text;
  const auto is_digit = [](char byte) { return std::isdigit(static_cast<unsigned char>(byte)) != 0; };
  std::string kind;
  bool is_figure = false;
  for (const char byte : problem) {
    is_figure = is_digit(byte) && (is_figure || kind.empty() || (kind.back() != 'n' && !is_digit(kind.back())));
    if (!is_figure) kind.push_back(byte);
  }
  return kind;
}

}  // namespace

void ProblemAges::Update(const NodeProblems& problems, Time now) {
  std::map<std::string, Time> since;
  for (const NodeProblem& problem : problems) {
    const std::string kind = KindOf(problem);
    const auto known = since_.find(kind);
    since.emplace(kind, known == since_.end() ? now : known->second);
  }
  since_ = std::move(since);
}

Duration ProblemAges::AgeOf(const NodeProblem& problem, Time now) const { return now - since_.at(KindOf(problem)); }

}  // namespace decree::rpc
