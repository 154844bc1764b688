#pragma once
// Recent problems, for the node status and the log. Each text is kept once, with the time when it was last noted.

#include <string>
#include <vector>

#include "paxos/base/time.h"

namespace decree::rpc {

class RecentProblems {
 public:
  // Notes a problem. True if it should be logged, because it was not noted for a while. If many different problems come
  // at once, as a stranger may cause, only some are to be logged.
  bool Note(const std::string& text, Time now);
  // Problems that were noted recently.
  std::vector<std::string> Recent(Time now) const;

 private:
  struct Problem {
    std::string text;
    Time seen;
  };

  // Whether another line may be logged.
  bool IsLineLeft(Time now);

  std::vector<Problem> problems_;  // oldest first
  Time lines_since_ = Time::min();
  size_t lines_ = 0;  // logged since then
};

}  // namespace decree::rpc
