#include "rpc/service/kv/auto_compaction.h"

#include <algorithm>

#include "decree/v1/log.pb.h"

namespace decree::rpc {
namespace {

constexpr Duration kLookEvery = Seconds(1);
// Until so small a part of the revisions is too many, nothing is proposed: each compaction is a command in the log.
constexpr uint64_t kSlack = 20;

}  // namespace

uint64_t OldestToKeep(const kv::StateMachine& machine, paxos::LogTime now, const HistoryLimits& limits) {
  const kv::State& state = machine.state();
  const auto time = static_cast<uint64_t>(limits.time.count());
  uint64_t oldest = now.value() > time ? machine.RevisionAt(paxos::LogTime(now.value() - time)) : 0;
  const auto before = [&](uint64_t writes) { return machine.jumps().CountBack(state.revision, writes); };
  if (before(limits.revisions + limits.revisions / kSlack) >= state.oldest) {
    oldest = std::max(oldest, before(limits.revisions));
  }
  return oldest;
}

AutoCompaction::AutoCompaction(Scheduler& loop, paxos::Node& node, const kv::StateMachine& machine,
                               const HistoryLimits& limits)
    : loop_(loop), node_(node), machine_(machine), limits_(limits), timer_(loop.timers(), [this] { Look(); }) {
  if (limits_.is_compacted) timer_.Set(loop_.Now() + kLookEvery);
}

void AutoCompaction::Look() {
  const Time now = loop_.Now();
  timer_.Set(now + kLookEvery);
  if (node_.replica().role() != paxos::Role::kLeader) return;
  const uint64_t oldest = OldestToKeep(machine_, node_.replica().LogTimeAt(now), limits_);
  if (oldest <= machine_.state().oldest) return;
  v1::Command command;
  command.mutable_compact()->set_revision(oldest);
  if (machine_.auth()->is_enabled()) command.mutable_principal()->set_is_system(true);
  // If it comes to nothing, the next look proposes it again.
  node_.Propose(
      command.SerializeAsString(), now + kLookEvery, [](const paxos::ProposalEnd&) {}, paxos::Room::kToFree);
}

}  // namespace decree::rpc
