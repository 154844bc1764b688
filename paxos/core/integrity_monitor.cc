#include "paxos/core/integrity_monitor.h"

#include <algorithm>

#include <glog/logging.h>

#include "paxos/base/planted_bug.h"
#include "paxos/base/status.h"

namespace decree::paxos {
namespace {

constexpr int kConflictEverySeconds = 10;
// Until then it may turn out which state a majority has.
constexpr Duration kDisputedFor = Seconds(5);

std::string HasProof(NodeId self) {
  return StrCat(
      "consensus safety was violated: this node and others disagree on a chosen value. If this node's data is at "
      "fault, replace it (`decreed join --replace n",
      self.value(), "`)");
}

}  // namespace

IntegrityMonitor::IntegrityMonitor(const Identity& self, const RecoveredState& recovered,
                                   const Configuration& configuration, Outbox& outbox, Time now)
    : self_(self.node),
      configuration_(configuration),
      outbox_(outbox),
      states_({.slot = recovered.has_state ? recovered.applied : kNoSlot, .digest = recovered.digest}, now),
      alarms_(self.node, recovered.notes.alarms),
      copies_(self, recovered) {
  if (alarms_.WasRaisedHere(AlarmKind::kTwoValues)) halt_reason_ = HasProof(self_);
  if (!copies_.OwnProblem().empty()) halt_reason_ = exit_reason_ = copies_.OwnProblem();
}

bool IntegrityMonitor::MayCopyState() const {
  if (is_quarantined()) return false;
  if (states_.IsConfirmed(self_, configuration_) || IsPlanted(PlantedBug::kDisputedStateCopied)) return true;
  // The alarm outlasts a restart, which forgets the comparisons.
  return states_.Judge(self_, configuration_) == StateComparison::Verdict::kRight &&
         !alarms_.IsRaisedHere(AlarmKind::kDisputedState);
}

void IntegrityMonitor::Halt(const std::string& reason) {
  if (is_halted()) return;
  halt_reason_ = StrCat(reason, ". This node has stopped voting and serving, and keeps its data");
  is_newly_halted_ = true;
  LOG(ERROR) << "n" << self_ << ": " << halt_reason_;
}

void IntegrityMonitor::Exit(const std::string& reason) {
  exit_reason_ = reason;
  Halt(reason);
}

void IntegrityMonitor::OnRejection(const Rejection& rejection) {
  if (rejection.reason != Rejection::Reason::kOldDirectory) return Exit(rejection.text);
  copies_.OnRefused();
  ExitAsOldCopy();
}

void IntegrityMonitor::ExitAsOldCopy() {
  if (must_exit()) return;
  exit_ticket_ = outbox_.Persist(Notes());
  Exit(copies_.OwnProblem());
}

bool IntegrityMonitor::JudgeState(Slot applied, Time now) {
  const StateComparison::Verdict verdict = states_.Judge(self_, configuration_);
  disputed_since_ = verdict == StateComparison::Verdict::kDisputed ? std::min(disputed_since_, now) : kTimeNever;
  if (disputed_since_ != kTimeNever && now >= disputed_since_ + kDisputedFor) {
    alarms_.Raise(AlarmKind::kDisputedState, applied);
  }
  if (verdict != StateComparison::Verdict::kWrong) return false;
  alarms_.Raise(AlarmKind::kWrongState, applied);
  return true;
}

void IntegrityMonitor::OnConflict(const ValueConflict& conflict, Output& out) {
  if (!conflict.IsProof() && !conflict.other_under.IsNone()) {
    const bool is_lowest =
        !rejected_.has_value() || conflict.other_under != rejected_->other_under || conflict.slot < rejected_->slot;
    if (is_lowest) rejected_ = conflict;
    // A late Accept causes this in a healthy cluster.
    LOG_EVERY_T(INFO, kConflictEverySeconds) << "n" << self_ << ": " << Describe(conflict);
    return;
  }
  out.problems.push_back(Describe(conflict));
  if (!conflict.IsProof()) return;
  alarms_.Raise(AlarmKind::kTwoValues, conflict.slot);
  PersistChanges();
  Halt(StrCat(HasProof(self_), ". ", Describe(conflict)));
}

void IntegrityMonitor::OnAnnounced(Ballot ballot, Slot chosen_index, Output& out) {
  if (!rejected_.has_value() || rejected_->other_under != ballot || rejected_->slot > chosen_index) return;
  ValueConflict conflict = *std::exchange(rejected_, std::nullopt);
  conflict.is_announced = true;
  OnConflict(conflict, out);
}

bool IntegrityMonitor::CheckOwnDirectory(NodeId from, const StateReport& report) {
  copies_.CheckOwn(from, report.ages);
  if (copies_.OwnProblem().empty()) return true;
  ExitAsOldCopy();
  return false;
}

void IntegrityMonitor::OnReport(const Envelope& envelope, const StateReport& report, Output& out) {
  if (std::string problem = copies_.OnReport(envelope, report, configuration_); !problem.empty()) {
    out.problems.push_back(std::move(problem));
  }
  alarms_.Merge(report.alarms);
}

void IntegrityMonitor::PersistChanges() {
  const bool have_ages_changed = copies_.TakeChange(configuration_);
  if (alarms_.TakeChange() || have_ages_changed) outbox_.Persist(Notes());
}

NotesRecord IntegrityMonitor::Notes() const {
  return {.ages = copies_.others(), .alarms = alarms_.alarms(), .is_old_copy = !copies_.OwnProblem().empty()};
}

}  // namespace decree::paxos
