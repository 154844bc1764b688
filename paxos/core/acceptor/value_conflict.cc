#include "paxos/core/acceptor/value_conflict.h"

#include <sstream>

namespace decree::paxos {

std::string Describe(const ValueConflict& conflict) {
  std::ostringstream out;
  out << 'n' << conflict.from << (conflict.other_under.IsNone() ? " reports a chosen value" : " proposes a value")
      << " that conflicts with this node's chosen value: slot=" << conflict.slot << ", here: " << *conflict.chosen;
  if (!conflict.chosen_under.IsNone()) out << " chosen under " << conflict.chosen_under;
  out << ", there: " << *conflict.other;
  if (!conflict.other_under.IsNone()) out << " proposed under " << conflict.other_under;
  if (conflict.is_announced) out << " and announced as chosen";
  return out.str();
}

}  // namespace decree::paxos
