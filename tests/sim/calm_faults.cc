#include "tests/sim/calm_faults.h"

#include <algorithm>
#include <vector>

#include <glog/logging.h>

#include "decree/v1/log.pb.h"

namespace decree::sim {
namespace {

// It waits for the state of another node, or takes it in. That may take minutes.
bool LacksState(const SimNode& node) {
  const paxos::Learner& learner = node.node().replica().learner();
  return !learner.has_state() || learner.snapshot().is_waiting() || learner.snapshot().attempt() != 0;
}

}  // namespace

void CalmFaults::Begin(Duration longest) {
  if (!world_.swarm.faults.Has(Fault::kOldDirectory)) return;
  world_.queue.After(random_.Between(Duration(0), longest), [this] {
    SimNode& node = *nodes_[random_.Below(nodes_.size())];
    if (!node.IsUp()) return;
    // One from before the begin waits for the first members, who may all have gone by then.
    const bool may_wait_for_ever = world_.swarm.faults.Has(Fault::kMemberChanges) && !node.node().replica().has_begun();
    if (!may_wait_for_ever) node.CopyDirectory();
  });
}

void CalmFaults::Strike() {
  // What others say may take too long there.
  if (world_.swarm.links.bytes_per_second > 0) return;
  if (world_.swarm.faults.Has(Fault::kUpgrade)) FinishUpgrade();
  if (world_.swarm.faults.Has(Fault::kOldDirectory)) PutBackDirectory();
  if (world_.swarm.faults.Has(Fault::kWrongState)) SpoilState();
}

const SimNode* CalmFaults::Leader() const {
  const SimNode* leader = nullptr;
  for (const auto& node : nodes_) {
    if (is_lost_(*node)) continue;
    if (!node->IsReady()) return nullptr;
    if (node->node().replica().role() == paxos::Role::kLeader) leader = node.get();
  }
  return leader;
}

bool CalmFaults::CanDoWithout(const SimNode& node, const SimNode& leader) const {
  const paxos::Configuration& members = leader.node().replica().configuration();
  const auto others = std::count_if(nodes_.begin(), nodes_.end(), [&](const auto& other) {
    return other.get() != &node && !is_lost_(*other) && members.IsVoter(other->id());
  });
  const uint32_t needed = std::max({members.q1, members.q2, paxos::MajorityOf(members.VoterCount())});
  return members.IsVoter(node.id()) && static_cast<uint32_t>(others) >= needed;
}

// ---- Upgrades ----

void CalmFaults::FinishUpgrade() {
  world_.trace.Count("fault: upgrade");
  for (const auto& node : nodes_) {
    if (is_lost_(*node)) continue;
    node->InstallNewest();
    node->DieBriefly();
  }
  const SimNode* leader = nullptr;
  if (!await_([&] { return (leader = Leader()) != nullptr; }, Seconds(10))) return;
  const paxos::Configuration& members = leader->node().replica().configuration();
  // Nobody can know what a member speaks that is lost.
  const bool are_there = std::all_of(members.members.begin(), members.members.end(), [&](const paxos::Member& member) {
    return !is_lost_(*nodes_[member.id.value() - 1]);
  });
  if (!are_there) return;
  const auto are_upgraded = [&] {
    return std::all_of(nodes_.begin(), nodes_.end(), [&](const auto& node) {
      return is_lost_(*node) ||
             (node->IsUp() &&
              (LacksState(*node) || node->node().replica().configuration().level.number == SimNode::kNewest));
    });
  };
  CHECK(await_(are_upgraded, world_.swarm.options.raise_level_after + Seconds(30))) << "an upgrade does not end";
}

// ---- Old directories ----

// The node whose directory was copied, if the others remember that it has come further since.
SimNode* CalmFaults::NodeWithOldCopy() const {
  const auto found =
      std::find_if(nodes_.begin(), nodes_.end(), [](const auto& node) { return node->copied().has_value(); });
  const SimNode* const leader = Leader();
  if (found == nodes_.end() || leader == nullptr || is_lost_(**found) || !CanDoWithout(**found, *leader)) {
    return nullptr;
  }
  const paxos::DirectoryAge& copied = *(*found)->copied();
  const bool is_known = std::any_of(nodes_.begin(), nodes_.end(), [&](const auto& node) {
    if (node == *found || is_lost_(*node)) return false;
    const paxos::DirectoryAges ages = node->node().replica().AgesOfDirectories();
    const auto age = ages.find((*found)->id());
    return age != ages.end() && (age->second.group > copied.group || age->second.promised > copied.promised);
  });
  return is_known ? found->get() : nullptr;
}

void CalmFaults::PutBackDirectory() {
  SimNode* node = nullptr;
  if (!await_([&] { return (node = NodeWithOldCopy()) != nullptr; }, Seconds(3))) return;
  world_.trace.Count("fault: old-directory");
  node->PutBackDirectory();
  CHECK(await_([&] { return node->IsDiscarded(); }, Seconds(20)))
      << "rule 10: n" << node->id() << " goes on with an old copy of its directory";
}

// ---- Wrong states ----

SimNode* CalmFaults::NodeToSpoil() {
  const SimNode* const leader = Leader();
  if (leader == nullptr) return nullptr;
  std::vector<SimNode*> possible;
  for (const auto& node : nodes_) {
    if (is_lost_(*node)) continue;
    // Else no majority may know whose state is right, and more alarms follow.
    if (LacksState(*node)) return nullptr;
    // A node that needs a snapshot cannot be a witness (lag_faults.h).
    if (node->node().replica().chosen_index() < leader->node().replica().chosen_index()) return nullptr;
    if (CanDoWithout(*node, *leader)) possible.push_back(node.get());
  }
  return possible.empty() ? nullptr : possible[random_.Below(possible.size())];
}

// What a state machine has come to shows when it takes something in.
void CalmFaults::ApplySomething() {
  v1::Command command;
  command.mutable_compact()->set_revision(1);
  for (const auto& node : nodes_) {
    node->Do([bytes = world_.AsSystem(command)](paxos::Node& process) {
      process.Propose(bytes, kTimeNever, [](const paxos::ProposalEnd&) {});
    });
  }
}

void CalmFaults::SpoilState() {
  SimNode* node = nullptr;
  if (!await_([&] { return (node = NodeToSpoil()) != nullptr; }, Seconds(3))) return;
  world_.trace.Count("fault: wrong-state");
  node->SpoilState();
  bool is_found = false;
  for (int i = 0; i < 10 && !is_found; ++i) {
    ApplySomething();
    is_found = await_([&] { return !node->node().replica().may_serve(); }, Seconds(3));
  }
  CHECK(is_found) << "rule 10: n" << node->id() << " serves a state that is not the others'";
  const auto do_all_know = [&](size_t alarms) {
    return std::all_of(nodes_.begin(), nodes_.end(), [&](const auto& other) {
      return is_lost_(*other) || (other->IsUp() && other->node().replica().alarms().Texts().size() == alarms);
    });
  };
  CHECK(await_([&] { return do_all_know(1); }, Seconds(10))) << "rule 10: not all know of an alarm";
  CHECK(await_([&] { return node->node().IsAtRest(); }, Seconds(30)));
  // An operator puts it right. The next process has not forgotten that it was wrong.
  node->DieBriefly();
  CHECK(await_([&] { return node->IsReady(); }, Seconds(30)));
  CHECK(!node->node().replica().may_serve()) << "rule 10: a restart ends an alarm";
  const auto are_alike = [&] {
    return std::all_of(nodes_.begin(), nodes_.end(), [&](const auto& other) {
      return is_lost_(*other) || (other->IsUp() && other->node().replica().states().Unlike().empty());
    });
  };
  CHECK(await_(are_alike, Seconds(30))) << "rule 10: a state that was put right still counts as wrong";
  node->Do([](paxos::Node& process) { process.ClearAlarms(); });
  CHECK(await_([&] { return do_all_know(0); }, Seconds(10))) << "rule 10: an alarm does not end";
  // If all nodes crashed before the sync, the alarm would return.
  CHECK(await_([&] { return node->IsUp() && node->node().IsAtRest(); }, Seconds(30)));
}

}  // namespace decree::sim
