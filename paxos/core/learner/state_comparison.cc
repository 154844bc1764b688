#include "paxos/core/learner/state_comparison.h"

#include <algorithm>

#include <glog/logging.h>

namespace decree::paxos {
namespace {

constexpr Duration kReportEvery = Seconds(1);
// So many states are kept for peers that lag behind, and so many of the newest are told.
constexpr size_t kKeptMax = 64;
constexpr size_t kToldMax = 2;

}  // namespace

StateComparison::StateComparison(const StateDigest& recovered, Time now)
    : newest_(recovered), report_at_(now + kReportEvery) {}

void StateComparison::OnApplied(const StateDigest& state) {
  CHECK_GE(state.slot, newest_.slot);
  const Slot last_kept(state.slot.value() - state.slot.value() % kStateKeptEvery);
  CHECK(last_kept <= newest_.slot || last_kept == state.slot)
      << "the state after slot " << last_kept << " was left out";
  newest_ = state;
  if (last_kept != state.slot || (!kept_.empty() && kept_.back().slot == state.slot)) return;
  kept_.push_back(state);
  if (kept_.size() > kKeptMax) kept_.pop_front();
}

void StateComparison::OnInstalled(const StateDigest& state) {
  newest_ = state;
  kept_.clear();
  compared_.clear();
}

void StateComparison::OnReported(Time now) { report_at_ = now + kReportEvery; }

StateReport StateComparison::Report() const {
  StateReport report;
  const size_t told = std::min(kept_.size(), kToldMax);
  report.states.assign(kept_.end() - static_cast<std::ptrdiff_t>(told), kept_.end());
  if (report.states.empty() || report.states.back().slot != newest_.slot) report.states.push_back(newest_);
  return report;
}

void StateComparison::OnReport(NodeId from, const StateReport& report) {
  if (report.states.empty()) return Forget(from);
  if (const auto known = compared_.find(from); known != compared_.end()) {
    known->second.reported = std::max(known->second.reported, report.states.back().slot);
  }
  for (auto theirs = report.states.rbegin(); theirs != report.states.rend(); ++theirs) {
    const StateDigest* const own = Find(theirs->slot);
    if (own == nullptr) continue;
    // A digest covers all that came before, so the newest says everything. Older reports may arrive late.
    Compared& last = compared_[from];
    if (theirs->slot < last.slot) return;
    if (last.is_alike) last.unlike_since = theirs->slot;
    last.slot = theirs->slot;
    last.is_alike = own->digest == theirs->digest;
    return;
  }
}

void StateComparison::Forget(NodeId node) {
  const auto forgotten = compared_.extract(node);
  if (forgotten.empty() || forgotten.mapped().is_alike) return;
  // An agreement that could not settle the difference must not confirm this node's state once the difference is gone.
  std::erase_if(compared_,
                [&](const auto& item) { return item.second.is_alike && !item.second.IsWitnessOf(forgotten.mapped()); });
}

const StateDigest* StateComparison::Find(Slot slot) const {
  if (slot == newest_.slot) return &newest_;
  const auto kept = std::find_if(kept_.begin(), kept_.end(), [&](const StateDigest& it) { return it.slot == slot; });
  return kept == kept_.end() ? nullptr : &*kept;
}

std::vector<NodeId> StateComparison::WhoseStateIs(bool alike) const {
  std::vector<NodeId> nodes;
  for (const auto& [node, compared] : compared_) {
    if (compared.is_alike == alike) nodes.push_back(node);
  }
  return nodes;
}

bool StateComparison::IsWitness(const Compared& agreement, const Configuration& members) const {
  return std::all_of(compared_.begin(), compared_.end(), [&](const auto& item) {
    const auto& [node, other] = item;
    return other.is_alike || !members.IsVoter(node) || agreement.IsWitnessOf(other);
  });
}

bool StateComparison::IsConfirmed(NodeId self, const Configuration& members) const {
  const auto witnesses = std::count_if(compared_.begin(), compared_.end(), [&](const auto& item) {
    return item.second.is_alike && members.IsVoter(item.first) && IsWitness(item.second, members);
  });
  return witnesses + (members.IsVoter(self) ? 1 : 0) >= MajorityOf(members.VoterCount());
}

StateComparison::Verdict StateComparison::Judge(NodeId self, const Configuration& members) const {
  const auto unlike = std::count_if(compared_.begin(), compared_.end(), [&](const auto& item) {
    return !item.second.is_alike && members.IsVoter(item.first);
  });
  if (unlike == 0) return Verdict::kRight;
  if (unlike >= MajorityOf(members.VoterCount())) return Verdict::kWrong;
  return IsConfirmed(self, members) ? Verdict::kRight : Verdict::kDisputed;
}

}  // namespace decree::paxos
