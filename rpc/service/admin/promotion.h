#pragma once
// A node that has joined the cluster asks for its vote, until it has caught up and gets it.
//
// For the loop's thread.

#include <string>
#include <vector>

#include "paxos/core/replica.h"
#include "paxos/log/files/identity.h"
#include "rpc/loop/scheduler.h"
#include "rpc/service/admin/member_changes.h"

namespace decree::rpc {

class Promotion {
 public:
  // Begins at once. All references must outlive this object.
  Promotion(Scheduler& loop, const paxos::Replica& replica, const paxos::LogIdentity& identity, MemberChanges& changes);

  // Why it has none yet.
  std::vector<std::string> Problems() const;

 private:
  void Ask();
  void AskLater();

  Scheduler& loop_;
  const paxos::Replica& replica_;
  const paxos::LogIdentity& identity_;
  MemberChanges& changes_;
  std::string why_ = "it has just started";
  Timer timer_;
};

}  // namespace decree::rpc
