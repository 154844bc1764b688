#include "tests/sim/lag_faults.h"

#include <algorithm>
#include <memory>
#include <string>

#include <glog/logging.h>

#include "decree/v1/log.pb.h"

namespace decree::sim {
namespace {

constexpr uint64_t kNeverReachedBytes = uint64_t{1} << 30;

const paxos::Replica& ReplicaOf(const SimNode* node) { return node->node().replica(); }

bool HasAlarm(const SimNode* node) { return !ReplicaOf(node).alarms().Texts().empty(); }

v1::Command FillerCommand() {
  constexpr int kUnusedField = 1000;
  v1::Command command;
  command.mutable_compact()->set_revision(1);
  v1::Command::GetReflection()->MutableUnknownFields(&command)->AddLengthDelimited(kUnusedField,
                                                                                   std::string(2500, '.'));
  return command;
}

}  // namespace

void LagFaults::Inject() {
  // On slow links none of the time limits below would hold.
  if (world_.swarm.links.bytes_per_second > 0) return;
  const FaultSet& faults = world_.swarm.faults;
  if (faults.Has(Fault::kWrongStateWhileLagging) && Prepare(Log::kTrimmed, 4096)) SpoilStateWhileOthersLag();
  if (faults.Has(Fault::kRottenSegments) && Prepare(Log::kKept, 4096)) RotSegments();
  if (faults.Has(Fault::kDiskStaysFull) && Prepare(Log::kKept, 64 << 10)) KeepDiskFull();
}

// ---- The faults ----

void LagFaults::SpoilStateWhileOthersLag() {
  world_.trace.Count("fault: wrong-state-while-lagging");
  const paxos::Slot left_at = ReplicaOf(quorum_[0]).chosen_index();
  for (SimNode* const node : spare_) node->Leave();
  const auto is_trimmed = [&](const SimNode* node) {
    return ReplicaOf(node).acceptor().trim_point() > left_at.Plus(5);
  };
  for (int i = 0; i < 200 && !std::ranges::all_of(quorum_, is_trimmed); ++i) WriteFiller();
  // With a small accept quorum, the writes do not wait for a slow node.
  for (int i = 0; i < 20 && !std::ranges::all_of(quorum_, is_trimmed) && AwaitAgreement(quorum_, Seconds(30)); ++i)
    WriteFiller();
  CHECK(std::ranges::all_of(quorum_, is_trimmed)) << "rule 11: a log is not trimmed";
  SimNode* const spoilt = quorum_[random_.Below(quorum_.size())];
  spoilt->SpoilState();
  WriteFiller();
  CHECK(await_([&] { return std::ranges::all_of(quorum_, HasAlarm); }, Seconds(30)))
      << "rule 10: a dispute is not noticed";

  for (SimNode* const node : spare_) node->Return();
  const auto is_outvoted = [&](const SimNode* node) { return node != spoilt && !ReplicaOf(node).may_serve(); };
  CHECK(!await_([&] { return std::ranges::any_of(quorum_, is_outvoted); }, Seconds(10)))
      << "rule 10: copies of a wrong state have outvoted the right one";

  // The operator rebuilds the wrong state, and clears the alarm.
  spoilt->DieBriefly();
  CHECK(AwaitAgreement(Living(), Seconds(120))) << "rule 11: no snapshot is sent after a dispute has ended";
  for (int i = 0; i < 5 && std::ranges::any_of(Living(), HasAlarm); ++i) {
    spoilt->Do([](paxos::Node& process) { process.ClearAlarms(); });
    await_([&] { return std::ranges::none_of(Living(), HasAlarm); }, Seconds(3));
  }
  CHECK(std::ranges::none_of(Living(), HasAlarm)) << "rule 10: an alarm does not end";
  CHECK(await_([&] { return spoilt->IsUp() && spoilt->node().IsAtRest(); }, Seconds(30)));
}

void LagFaults::RotSegments() {
  world_.trace.Count("fault: rotten-segments");
  SimNode* const lagging = spare_[0];
  lagging->Leave();
  Group others = Living();
  std::erase(others, lagging);
  for (int i = 0; i < 10; ++i) WriteFiller();
  CHECK(AwaitAgreement(others, Seconds(30)));
  std::vector<std::pair<SimNode*, std::string>> rotten;
  for (SimNode* const node : others) {
    for (const std::string& segment : node->SealedSegments()) rotten.emplace_back(node, segment);
  }
  world_.has_rot = true;
  for (const auto& [node, segment] : rotten) node->ToggleRot(segment);
  lagging->Return();
  CHECK(AwaitAgreement(Living(), Seconds(120))) << "rule 11: corrupt logs keep a snapshot from n" << lagging->id();
  // The oracle reads the whole log at each start.
  for (const auto& [node, segment] : rotten) node->ToggleRot(segment);
}

void LagFaults::KeepDiskFull() {
  constexpr uint64_t kReserveBytes = 100 << 10;
  world_.trace.Count("fault: disk-stays-full");
  SimNode* const full = spare_[0];
  full->FillDisk(paxos::Room::kNone, kReserveBytes);
  for (int i = 0; i < 60; ++i) WriteFiller();
  CHECK_GT(full->FreeBytes(), kReserveBytes / 2)
      << "rule 12: n" << full->id() << " spends its reserve on client writes";

  // The full node takes the leader's place in the quorum.
  Group gone(spare_.begin() + 1, spare_.end());
  gone.push_back(quorum_[0]);
  for (SimNode* const node : gone) node->Leave();
  const auto is_granted = std::make_shared<bool>(false);
  for (int i = 0; i < 60 && !*is_granted; ++i) {
    quorum_[1]->Do([is_granted](paxos::Node& process) {
      process.Read([is_granted](paxos::ReadEnd end) { *is_granted = *is_granted || end.granted; },
                   paxos::ReadProof::kRound);
    });
    await_([&] { return *is_granted; }, Seconds(1));
  }
  CHECK(*is_granted) << "rule 12: the full disk of n" << full->id() << " blocks reads";
  full->MakeRoom();
  for (SimNode* const node : gone) node->Return();
  CHECK(AwaitAgreement(Living(), Seconds(120))) << "n" << full->id() << " does not catch up once its disk has space";
}

// ---- Common steps ----

bool LagFaults::Prepare(Log log, uint64_t segment_bytes) {
  if (!AwaitAgreement(Living(), Seconds(10))) return false;
  const paxos::Configuration members = ReplicaOf(Leader()).configuration();
  const uint32_t majority = paxos::MajorityOf(members.VoterCount());
  const auto is_voter = [&](const SimNode* node) { return members.IsVoter(node->id()); };
  if (std::max(members.q1, members.q2) > majority || std::ranges::count_if(Living(), is_voter) <= majority)
    return false;

  Swarm& swarm = world_.swarm;
  const bool is_kept = log == Log::kKept;
  swarm.log.segment_bytes = segment_bytes;
  swarm.log.zero_ahead_bytes = segment_bytes / 8;
  swarm.log.tail_bytes = swarm.log.keep_bytes_max = is_kept ? kNeverReachedBytes : 0;
  swarm.options.checkpoint_bytes = is_kept ? kNeverReachedBytes : 1000;
  swarm.options.tail_bytes_max = 0;
  swarm.options.window_slots_max = 65'536;
  swarm.options.window_bytes_max = paxos::Options().window_bytes_max;
  swarm.has_narrow_disks = false;
  for (SimNode* const node : Living()) node->DieBriefly();
  CHECK(AwaitAgreement(Living(), Seconds(60))) << "the cluster does not recover from a restart";
  // The nodes compare their states, and any election that the restart has caused ends.
  await_([] { return false; }, Seconds(3));
  if (!AwaitAgreement(Living(), Seconds(10)) || ReplicaOf(Leader()).configuration() != members) return false;

  Group ordered = Living();
  for (size_t i = ordered.size(); i > 1; --i) std::swap(ordered[i - 1], ordered[random_.Below(i)]);
  std::stable_partition(ordered.begin(), ordered.end(), is_voter);
  std::iter_swap(ordered.begin(), std::ranges::find(ordered, Leader()));
  quorum_.assign(ordered.begin(), ordered.begin() + majority);
  spare_.assign(ordered.begin() + majority, ordered.end());
  return true;
}

bool LagFaults::AwaitAgreement(const Group& group, Duration limit) {
  const auto agree = [&] {
    const SimNode* const leader = Leader();
    return leader != nullptr && std::ranges::all_of(group, [&](const SimNode* node) {
             return node->IsReady() && ReplicaOf(node).may_serve() && ReplicaOf(node).leader() == leader->id() &&
                    ReplicaOf(node).applied() == ReplicaOf(leader).chosen_index();
           });
  };
  return await_(agree, limit);
}

void LagFaults::WriteFiller() {
  const auto is_applied = std::make_shared<bool>(false);
  for (int i = 0; i < 30 && !*is_applied; ++i) {
    if (SimNode* const leader = Leader()) {
      leader->Do([this, is_applied](paxos::Node& process) {
        process.Propose(world_.AsSystem(FillerCommand()), kTimeNever, [is_applied](const paxos::ProposalEnd& end) {
          *is_applied = *is_applied || end.kind == paxos::ProposalEnd::Kind::kApplied;
        });
      });
    }
    await_([&] { return *is_applied; }, Seconds(1));
  }
  CHECK(*is_applied) << "a healthy quorum accepts no write";
}

LagFaults::Group LagFaults::Living() const {
  Group living;
  for (const auto& node : nodes_) {
    if (!is_lost_(*node)) living.push_back(node.get());
  }
  return living;
}

SimNode* LagFaults::Leader() const {
  for (const auto& node : nodes_) {
    if (node->IsUp() && !is_lost_(*node) && ReplicaOf(node.get()).role() == paxos::Role::kLeader) return node.get();
  }
  return nullptr;
}

}  // namespace decree::sim
