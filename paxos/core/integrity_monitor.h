#pragma once
// Decides whether this replica's data can still be trusted (rule 10), and keeps the verdicts durable. It combines three
// checks:
//
//   state comparison     a wrong state machine is quarantined; a dispute without a majority stops all writes
//   value conflicts      proof that two values were chosen for one slot halts the node, and stops all writes
//   rollback detection   a process on an old copy of its data directory halts and must exit
//
// A halted node neither votes nor serves, but still exchanges state reports so that its alarms spread.
//
// Part of the core: not thread-safe, and does no I/O.

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "paxos/core/acceptor/value_conflict.h"
#include "paxos/core/alarm_board.h"
#include "paxos/core/copy_watch.h"
#include "paxos/core/learner/state_comparison.h"
#include "paxos/core/protocol/outbox.h"
#include "paxos/core/protocol/output.h"
#include "paxos/core/protocol/rejection.h"

namespace decree::paxos {

class IntegrityMonitor {
 public:
  // `configuration` is the replica's current one. Both references must outlive the monitor.
  IntegrityMonitor(const Identity& self, const RecoveredState& recovered, const Configuration& configuration,
                   Outbox& outbox, Time now);

  // ---- Verdicts ----

  bool is_halted() const { return !halt_reason_.empty(); }
  const std::string& halt_reason() const { return halt_reason_; }
  // True once after an input has halted the node, which must then give up its role.
  bool TakeHalt() { return std::exchange(is_newly_halted_, false); }
  bool must_exit() const { return !exit_reason_.empty(); }
  // Empty until the reason is durable, so that no later process can go on with this directory.
  std::string DurableExitReason() const { return outbox_.IsDurable(exit_ticket_) ? exit_reason_ : ""; }
  // Whether a majority has another state than this node.
  bool is_quarantined() const { return alarms_.IsRaisedHere(AlarmKind::kWrongState); }
  // Whether other nodes may copy this node's state. A copy of a disputed state would count as a second witness for it.
  bool MayCopyState() const;

  void Halt(const std::string& reason);
  // Halts this process, and has it exit. Another may start on the same directory.
  void Exit(const std::string& reason);
  void OnRejection(const Rejection& rejection);

  // ---- State comparison ----

  const StateComparison& states() const { return states_; }
  void OnApplied(const StateDigest& state) { states_.OnApplied(state); }
  void OnInstalled(const StateDigest& state) { states_.OnInstalled(state); }
  void CompareState(NodeId from, const StateReport& report) { states_.OnReport(from, report); }
  // Raises the alarm that the comparisons so far call for. Returns true if this node's state is wrong.
  bool JudgeState(Slot applied, Time now);

  // ---- Value conflicts and alarms ----

  const AlarmBoard& alarms() const { return alarms_; }
  void OnConflict(const ValueConflict& conflict, Output& out);
  // A rejected value becomes proof once the leader that proposed it announces its slot as chosen.
  void OnAnnounced(Ballot ballot, Slot chosen_index, Output& out);
  void ClearAlarms() { alarms_.Clear(); }

  // ---- Rollback detection ----

  const CopyWatch& copies() const { return copies_; }
  void OnStranger(NodeId node) { copies_.OnStranger(node); }
  void OnDurable(Ballot promised, Group group) { copies_.OnDurable(promised, group); }
  void SkipAskingAboutCopies() { copies_.SkipAsking(); }
  // The nodes to ask now what they remember of this node's directory.
  std::vector<NodeId> ToAsk(Duration interval, Time now) { return copies_.ToAsk(configuration_, interval, now); }
  // Compares this node's directory with what another remembers of it. Returns false if it is an old copy.
  bool CheckOwnDirectory(NodeId from, const StateReport& report);

  // ---- State reports ----

  // Takes in the alarms and the directory ages of another node's report.
  void OnReport(const Envelope& envelope, const StateReport& report, Output& out);
  void OnReported(Time now) { states_.OnReported(now); }
  // Writes the alarms and the others' directory ages to the log, if they have changed.
  void PersistChanges();
  // Writes the notes even if they are unchanged. That takes one sync and no free space.
  void PersistNotes() { outbox_.Persist(Notes()); }

 private:
  void ExitAsOldCopy();
  NotesRecord Notes() const;

  const NodeId self_;
  const Configuration& configuration_;
  Outbox& outbox_;
  StateComparison states_;
  AlarmBoard alarms_;
  CopyWatch copies_;
  Time disputed_since_ = kTimeNever;       // some states differ, and no majority is known to agree
  std::optional<ValueConflict> rejected_;  // under the newest ballot, at its lowest slot
  std::string halt_reason_;
  bool is_newly_halted_ = false;
  std::string exit_reason_;  // Invariant: only set while halted.
  Ticket exit_ticket_;
};

}  // namespace decree::paxos
