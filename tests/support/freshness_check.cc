// CheckFreshness: what reads that need not be linearizable were promised, held against what they showed.

#include <algorithm>
#include <iterator>
#include <map>
#include <sstream>
#include <string_view>

#include "tests/support/linearizability.h"

namespace decree::check {
namespace {

// The highest revision that any client had been told, over time.
class Told {
 public:
  explicit Told(const History& history) {
    for (const Operation& operation : history) {
      if (!operation.IsAnswered()) continue;
      uint64_t& highest = by_time_[operation.returned];
      highest = std::max(highest, operation.revision);
    }
    uint64_t so_far = 0;
    for (auto& [time, highest] : by_time_) highest = so_far = std::max(so_far, highest);
  }

  uint64_t Before(int64_t time) const {
    const auto later = by_time_.lower_bound(time);
    return later == by_time_.begin() ? 0 : std::prev(later)->second;
  }

 private:
  std::map<int64_t, uint64_t> by_time_;
};

// Empty if all is well.
std::string_view ProblemOf(const Operation& read, const Told& told) {
  if (read.revision < read.at_least) return "older than its token";
  if (read.staleness_max.has_value() && (!read.staleness.has_value() || *read.staleness > *read.staleness_max)) {
    return "served beyond its bound";
  }
  if (read.staleness.has_value() && read.revision < told.Before(read.invoked - *read.staleness)) {
    return "staler than it was said to be";
  }
  return {};
}

}  // namespace

Verdict CheckFreshness(const History& history) {
  const Told told(history);
  for (const Operation& operation : history) {
    if (operation.IsWrite() || !operation.IsAnswered()) continue;
    const std::string_view problem = ProblemOf(operation, told);
    if (problem.empty()) continue;
    std::ostringstream text;
    text << problem << ": " << operation;
    return Verdict::Bad(text.str());
  }
  return Verdict::Good();
}

}  // namespace decree::check
