#pragma once
// The recent elections and membership changes that this node has seen since its start.
//
// Not thread-safe.

#include <cstdint>
#include <deque>
#include <map>
#include <string>

#include "paxos/core/protocol/membership.h"
#include "paxos/core/protocol/types.h"
#include "rpc/monitoring/node_snapshot.h"

namespace decree::rpc {

class ClusterEvents {
 public:
  explicit ClusterEvents(paxos::Configuration members);

  // Each of these adds events only if something has changed. `cause` must be a literal.
  void OnLeader(paxos::NodeId leader, paxos::Ballot ballot, const char* cause, Time now);
  void OnMembers(const paxos::Configuration& members, Time now);

  const std::deque<ClusterEvent>& events() const { return events_; }
  const std::map<std::string, uint64_t>& leader_changes() const { return leader_changes_; }

 private:
  void Add(ClusterEvent event);

  paxos::Configuration members_;
  paxos::Ballot ballot_;
  std::deque<ClusterEvent> events_;
  std::map<std::string, uint64_t> leader_changes_;
};

}  // namespace decree::rpc
