#pragma once
// A member's notice to the process of another node that it will never be heard, and must exit.

#include <string>

namespace decree::paxos {

struct Rejection {
  enum class Reason {
    kOther,            // a reason of a later version
    kOldDirectory,     // the process runs on an old copy of its data directory
    kRemoved,          // its node was removed from the cluster
    kOutdatedVersion,  // it does not know the cluster's feature level
  };
  Reason reason = Reason::kOther;
  std::string text;  // for the operator
};

}  // namespace decree::paxos
