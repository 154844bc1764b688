#include "rpc/monitoring/cluster_events.h"

#include <utility>

#include "paxos/base/status.h"

namespace decree::rpc {
namespace {

constexpr size_t kEventsMax = 50;

}  // namespace

ClusterEvents::ClusterEvents(paxos::Configuration members) : members_(std::move(members)) {
  // Prometheus misses the first increase of a counter that it has not seen at 0.
  for (const char* cause : {"no_leader", "leader_silent", "leader_stepped_down", "handed_over", "higher_ballot"}) {
    leader_changes_[cause] = 0;
  }
}

void ClusterEvents::OnLeader(paxos::NodeId leader, paxos::Ballot ballot, const char* cause, Time now) {
  if (leader == paxos::kNoNode || std::exchange(ballot_, ballot) == ballot) return;
  ++leader_changes_[cause];
  Add({now, "election", cause,
       StrCat("n", leader.value(), " became leader with ballot ", ballot.round, ".", ballot.node.value())});
}

void ClusterEvents::OnMembers(const paxos::Configuration& members, Time now) {
  const auto add = [&](const char* cause, const paxos::Member& member, const std::string& what) {
    Add({now, "membership", cause, StrCat("n", member.id.value(), " ", what)});
  };
  bool is_one_promoted = false;
  for (const paxos::Member& member : members.members) {
    const paxos::Member* const before = members_.Find(member.id);
    if (before == nullptr) {
      add("joined", member, StrCat("was added at ", member.client_address));
      continue;
    }
    if (member.voter && !before->voter) {
      add("promoted", member, "became a voting member");
      is_one_promoted = true;
    }
    if (member.peer_address != before->peer_address || member.client_address != before->client_address) {
      add("moved", member, StrCat("moved to ", member.peer_address, " and ", member.client_address));
    }
  }
  for (const paxos::Member& before : members_.members) {
    if (members.Find(before.id) == nullptr) add(is_one_promoted ? "replaced" : "removed", before, "left the cluster");
  }
  if (members.level.number > members_.level.number) {
    Add({now, "membership", "upgraded", StrCat("the cluster now requires version ", members.level.version)});
  }
  members_ = members;
}

void ClusterEvents::Add(ClusterEvent event) {
  if (events_.size() == kEventsMax) events_.pop_front();
  events_.push_back(std::move(event));
}

}  // namespace decree::rpc
