#pragma once
// One node's part in the protocol: joins acceptor, proposer, learner and election. Every input
// enters here.
//
// Single-threaded, does no I/O, reads no clock: the caller passes the time, carries out the `Output`
// and reports back. `decreed` drives it with an event loop, the simulator with virtual time.
// Calls only append to `out`. Time never goes back between calls.

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "paxos/base/random.h"
#include "paxos/base/time.h"
#include "paxos/core/acceptor/acceptor.h"
#include "paxos/core/first_meeting.h"
#include "paxos/core/integrity_monitor.h"
#include "paxos/core/leader/election.h"
#include "paxos/core/leader/leadership.h"
#include "paxos/core/leader/quorum_contact.h"
#include "paxos/core/leader/reads.h"
#include "paxos/core/learner/apply_lag.h"
#include "paxos/core/learner/learner.h"
#include "paxos/core/learner/supply.h"
#include "paxos/core/proposer/proposer.h"
#include "paxos/core/protocol/command_bytes.h"
#include "paxos/core/protocol/member_change.h"
#include "paxos/core/protocol/membership.h"
#include "paxos/core/protocol/options.h"
#include "paxos/core/protocol/outbox.h"
#include "paxos/core/protocol/output.h"
#include "paxos/core/protocol/record.h"

namespace decree::paxos {

enum class ProposeResult {
  kQueued,      // A Placement or a DroppedProposal will name the id.
  kNotLeader,   // Nothing was kept; `leader()` may know who leads.
  kOverloaded,  // Too many bytes are waiting; nothing was kept.
  kTooLarge,    // Above command_bytes_max; nothing was kept.
  kDiskFull,    // `FullDisk` says whose; nothing was kept.
  kAlarm,       // One stops all writes; nothing was kept.
};

class Replica {
 public:
  // `options` and `recovered` have been validated. `random` drives the election timeouts only.
  Replica(const Options& options, const Identity& self, const RecoveredState& recovered, Random random, Time now);
  Replica(const Replica&) = delete;
  Replica& operator=(const Replica&) = delete;

  // ---- Inputs ----

  void OnMessage(const Envelope& envelope, Time now, Output& out);
  // Call it at `NextDeadline()`; more often does no harm.
  void OnTick(Time now, Output& out);
  // The log has come to this group, durably; to be told before the batch whose records it holds.
  void OnLogGroup(Group group) { log_group_ = group; }
  // The batch with this ticket, and all before it, are durable.
  void OnDurable(Ticket ticket, Time now, Output& out);
  // A promise of this ballot is durable, although the disk has no space for the batches that are waiting.
  void OnPromiseDurable(Ballot ballot, Time now, Output& out);
  // The state machine has applied all slots up to this one. Must be called for every slot divisible by
  // `kStateKeptEvery`, and may leave others out.
  void OnApplied(const StateDigest& state, Time now, Output& out);
  // It has applied nothing more yet, but gets on.
  void OnApplying(Time now);
  // Records that this slot is chosen, so that a restart applies it without a quorum. `Learner::held` says when.
  void PersistChosenIndex(Slot slot, Time now, Output& out);
  // Slots up to this one are no longer in the log; the state machine holds them durably.
  void OnTrimmed(Slot trim_point);
  // What the log held of what was asked for, slot after slot; nothing if it lacks the first.
  void OnLogRead(const LogRead& read, std::vector<SlotEntry> entries, Time now, Output& out);
  // Answers a SnapshotRead.
  void SendSnapshot(const SnapshotRead& read, SnapshotAnswer answer, Time now, Output& out);
  // The state machine has taken in a piece of this attempt, or found that it cannot.
  void OnSnapshotWritten(uint64_t attempt, bool is_sound, Time now, Output& out);
  // Whether a whole state was taken in, and can take the place of this node's own.
  bool MayInstall() const;
  // That has happened: the state machine has the effects of all slots up to this one, and nothing up to there is left
  // in the log. Nothing that was given out may be left to do.
  struct InstalledState {
    StateDigest state;
    Configuration configuration;  // that governs the next slot
    LogTime log_time;
  };
  void OnInstalled(const InstalledState& installed, Time now, Output& out);
  // Whether the state machine may do without a state until it has that of another node. Not if this node leads, nor
  // while another lacks more: then the two of them would lack what perhaps only a third still has. So of several that
  // are behind one after the other goes, the last first.
  bool MayGiveUpState(Time now) const;
  // It has given it up. Nothing that was given out may be left to do.
  void OnStateGivenUp(Time now, Output& out);

  // Queues a command. It is proposed by the next Flush that finds room in flight, or dropped once
  // `deadline` has passed before that. `needed`: what the disks of a quorum must have room for.
  ProposeResult Propose(ProposalId id, CommandBytes command, Time deadline, Room needed = Room::kForAll);
  // From when on a leader would keep no command waiting, because it has a slot for it or refuses it; kTimeNever until
  // something has happened.
  Time WantsCommandsAt() const;
  // The room on this node's own disk, whenever that changes.
  void SetDisk(DiskRoom disk) { acceptor_.SetDisk(std::move(disk)); }
  // Asks for a linearizable read. Granted at once under the lease, if that will do, else after a round of messages.
  void Read(ReadId id, Time now, Output& out, ReadProof proof = ReadProof::kLeaseOrRound);
  // Proposes what has gathered and asks for what reads need, to be called when all inputs at hand
  // are in: a batch is whatever came while the last one was on its way.
  void Flush(Time now, Output& out);
  // Hands leadership to `heir`, or, if that is kNoNode, to the most advanced peer: steps down as soon as
  // what is in flight has ended; nothing more is proposed here until another election. Without a peer to
  // choose it steps down all the same.
  TransferResult TransferLeadership(NodeId heir, Time now, Output& out);
  // Sees to it that what is asked for comes into force (rule 9): to be called again and again until it succeeds, at
  // whichever node leads. `accepts_risk`: also where the death of one more member would then stop the cluster.
  // Errors: kUnavailable while it is under way, or if this node does not lead; those of `After`; and
  // kFailedPrecondition if the members who are there could not go on, with what to do about it.
  Status ChangeMembers(const MemberChange& change, bool accepts_risk, Time now, Output& out);
  // Another member wants nothing to do with this process, and says why.
  void OnRefused(const Rejection& rejection, Time now, Output& out);
  // An operator has seen to all alarms. The others hear of it within a second or so.
  void ClearAlarms(Time now, Output& out);
  // The same errors, and changes nothing.
  Status CheckChange(const MemberChange& change, bool accepts_risk, Time now) const;

  // ---- Questions ----

  Role role() const;
  // The log time of a command that would be proposed now. Only for a leader.
  LogTime LogTimeAt(Time now) const { return proposer_.LogTimeAt(now); }
  // The leader, as far as this node knows; kNoNode if it knows none.
  NodeId leader() const { return leader_; }
  // The ballot of the leader that this node follows, or its own.
  Ballot ballot() const { return leader_ballot_; }
  // Why that ballot began, as this node saw it: the `reason` in its log.
  const char* leader_reason() const { return leader_reason_; }
  Ballot promised() const { return acceptor_.promised(); }
  Slot chosen_index() const { return learner_.chosen_index(); }
  Slot applied() const { return applied_; }
  // Tells the incarnations as soon as this node has heard all first members.
  const Configuration& configuration() const { return configuration_; }
  // Changes whenever this node learns of another one.
  Slot configured_at() const { return configured_at_; }
  // Whoever comes to lead will know of this configuration, whatever becomes of members that left with it (rule 9).
  bool IsConfigurationSettled() const;
  // This node was a member, and is none any more. While one that has joined catches up, it meets configurations from
  // before its time.
  bool has_left() const { return configuration_.IsFormer(self_.node); }
  // It has left, and the others can do without it.
  bool is_removed() const { return has_left() && IsConfigurationSettled(); }
  // Neither promises nor votes before it has (rule 10).
  bool has_begun() const { return meeting_.has_begun(); }
  const FirstMeeting& meeting() const { return meeting_; }
  const AlarmBoard& alarms() const { return integrity_.alarms(); }
  // It has taken part, and never will again: it can prove that a rule was broken, or is no member.
  bool is_halted() const { return integrity_.is_halted(); }
  // Whether this node takes part in the protocol.
  bool takes_part() const { return has_begun() && !is_halted(); }
  // Whether it promises and votes: it has asked the others whether its directory is an old copy.
  bool may_vote() const { return takes_part() && copies().has_asked(); }
  // How far the directories of the members have come, this node's own included.
  DirectoryAges AgesOfDirectories() const { return copies().Ages(); }
  // Members that ran on an old copy when they were last heard, and have to be replaced.
  const std::set<NodeId>& OldCopies() const { return copies().found_out(); }
  // Why this process of another node is not listened to; nothing if it is.
  std::optional<Rejection> WhyRefused(NodeId node, Life life) const;
  // Why this process must end, with what to do: its directory went back in time, or the cluster uses what it does not
  // understand. Empty if it need not, or not yet: the directory says so first, to all processes after this one.
  std::string WhyItMustEnd() const { return integrity_.DurableExitReason(); }
  // Whether it may serve anything, stale reads included.
  bool may_serve() const { return takes_part() && has_good_state(); }
  // Whether this node is behind, and does not catch up because its disk is full.
  bool IsHeldBackByDisk() const { return !HasSpaceToFetch() && learner_.target() > chosen_index(); }
  // Whether this node has for some seconds been unable to apply what it knows to be chosen, whatever the cause. Clients
  // that need current data should then use another node.
  bool IsStalled(Time now) const { return lag_.IsOverdue(now); }
  // Why it may not; one line each, with what to do about it.
  std::vector<std::string> Obstacles() const;
  const StateComparison& states() const { return integrity_.states(); }
  // No other member that was heard of lately will ask for a slot up to here.
  Slot HeldByOthers(Time now) const;
  // It has no leader and hears no quorum: whatever must be fresh is better asked of another node. Never true of
  // a leader, for one that hears no quorum steps down.
  bool IsCutOff(Time now) const { return CutOffAt() <= now; }
  // When that turns true unless a quorum is heard before; kTimeNever if none is waited for.
  Time CutOffAt() const;
  // The leader that it follows has missed some heartbeats, and may be gone.
  bool IsLeaderSilent(Time now) const;
  // It knows all slots up to this one, as it has said.
  Slot HeldBy(NodeId member) const;
  // The last slot that a member has reported as applied.
  Slot AppliedBy(NodeId member) const { return HoldingOf(member).applied; }
  const Identity& self() const { return self_; }
  // What this program understands, and its version.
  const FeatureLevel& speaks() const { return options_.speaks; }
  // Until when this node may answer linearizable reads without a message; Time::min() if not at all.
  Time LeaseUntil() const;
  // How much longer that is; zero if not at all.
  Duration LeaseLeft(Time now) const;
  // What is applied misses no write that was completed longer ago, as far as echoes prove; nothing if none does.
  std::optional<Duration> Staleness(Time now) const;
  const ReadCounts& read_counts() const { return reads_.counts(); }
  // Whose disk keeps a leader from proposing what needs so much room; nothing if there is enough.
  std::optional<FullDisk> FindFullDisk(Room needed) const;
  // The earliest time at which OnTick has something to do.
  Time NextDeadline() const;
  // Bytes of commands that wait for a slot.
  size_t pending_bytes() const { return proposer_.queue().bytes(); }
  const Acceptor& acceptor() const { return acceptor_; }
  const Learner& learner() const { return learner_; }
  const Proposer& proposer() const { return proposer_; }

 private:
  // What a node holds only while it stands for election.
  struct Candidature {
    const char* reason = "";  // for the log
    Time since = {};
  };
  // The node that led last, for the log.
  struct Predecessor {
    NodeId node;                    // kNoNode if none is known
    bool has_stepped_down = false;  // else it fell silent, or was not heard by others
  };

  // ---- Messages ----

  void OnIntroduction(const Envelope& envelope, const Introduction& introduction);
  void OnPoll(const Envelope& envelope, const Poll& poll, Time now);
  void OnPollAnswer(const Envelope& envelope, const PollAnswer& answer, Time now, Output& out);
  void OnPrepare(const Envelope& envelope, const Prepare& prepare, Time now, Output& out);
  void OnPromise(const Envelope& envelope, const Promise& promise, Time now);
  void OnAccept(const Envelope& envelope, const Accept& accept, Time now, Output& out);
  void OnAccepted(const Envelope& envelope, const Accepted& accepted);
  void OnNack(const Envelope& envelope, const Nack& nack, Time now, Output& out);
  void OnHeartbeat(const Envelope& envelope, const Heartbeat& heartbeat, Time now, Output& out);
  void OnHeartbeatAck(const Envelope& envelope, const HeartbeatAck& ack, Time now, Output& out);
  void OnEcho(const Envelope& envelope, const StampEcho& echo, Time now);
  void OnWaiver(const Envelope& envelope, const Waiver& waiver, Time now, Output& out);
  void OnStandNow(const Envelope& envelope, const StandNow& stand, Time now, Output& out);
  void OnFetch(const Envelope& envelope, const Fetch& fetch, Output& out);
  void OnFetchAnswer(const Envelope& envelope, const FetchAnswer& answer, Time now);
  void OnReadIndexRequest(const Envelope& envelope, const ReadIndexRequest& request, Time now, Output& out);
  void OnReadIndexAnswer(const Envelope& envelope, const ReadIndexAnswer& answer, Time now, Output& out);

  void OnStateReport(const Envelope& envelope, const StateReport& report, Time now, Output& out);
  void OnSnapshotRequest(const Envelope& envelope, const SnapshotRequest& request, Output& out);

  // Why this message is dropped unread; null if it is not.
  const char* WhyIgnored(const Envelope& envelope) const;
  // False, and told to the operator, if it names numbers that no honest peer can name.
  bool HasSoundNumbers(const Envelope& envelope, Output& out) const;
  uint64_t HighestRound() const { return std::max(acceptor_.promised().round, highest_round_); }
  void Dispatch(const Envelope& envelope, Time now, Output& out);

  // ---- What every input ends with ----

  // A leader that was held up for too long may have been replaced: it must not go on.
  void BeginInput(Time now, Output& out);
  // Handles messages to this node itself, advances what can be advanced, and fills `out`.
  void EndInput(Time now, Output& out);
  void AdvanceChosen(Time now, Output& out);
  // Whether values may be taken from others.
  bool MayLearn() const;
  // The same, and the disk has space for them.
  bool MayFetch() const { return MayLearn() && HasSpaceToFetch(); }
  // A full disk keeps the rest of its reserve for votes. It fetches only what an election or a membership change needs.
  bool HasSpaceToFetch() const;
  // Records how far this node must catch up to vote for this entry, or to act on it.
  void NoteNeededSlots(Slot slot, const Entry& entry, Ballot ballot);
  // Gives up this node's role if the integrity monitor has just halted it.
  void StopIfHalted(Time now, Output& out);
  // Else it has halted: the directory, or this process, has no part in it.
  bool MayGoOnUnder(const Configuration& configuration, Time now, Output& out);
  void TakeConfiguration(Slot slot, const Entry& entry, Time now, Output& out);
  Status TryToChange(const MemberChange& change, bool accepts_risk, Time now, Output& out);
  // The configuration after a change that was asked for.
  StatusOr<Configuration> ConfigurationAfter(const MemberChange& change) const;
  // Whether every member speaks just this level.
  Status CheckSpoken(uint32_t level) const;
  // Raises the feature level, once every member has spoken more for long enough.
  void RaiseLevelInTime(Time now, Output& out);
  // Why the members who are there could not go on with this configuration.
  Status CheckReady(const Configuration& next, bool accepts_risk, Time now) const;
  Status CheckReachableQuorum(const Configuration& next, bool accepts_risk, Time now) const;
  void DropTail();
  StateReport MakeStateReport() const;
  void SendStateReport(Time now, Output& out);
  // The state machine has a state, and nobody doubts it.
  bool has_good_state() const { return learner_.has_state() && !integrity_.is_quarantined(); }
  bool MaySendSnapshot() const { return learner_.has_state() && integrity_.MayCopyState(); }
  const CopyWatch& copies() const { return integrity_.copies(); }
  // Whether this node's directory is an old copy, as all must know before it votes.
  void AskAboutCopies(Time now);

  // ---- Who leads ----

  void FollowLeader(const Envelope& envelope, Ballot ballot, Slot chosen_index, Time now, Output& out);
  void ForgetLeader(const char* reason, Output& out);
  void LoseLeader(Output& out);
  // Why another than the last one leads, or is to lead.
  const char* WhyNewLeader() const;
  void StartPoll(Time now, Output& out);
  Ballot NextBallot() const;
  // False, and told to the operator, if there are none left.
  bool HasBallotsLeft(Output& out) const;
  void NoteRound(Ballot ballot);
  // Why the poller may not stand; null if it may.
  const char* WhyNotGranted(const Poll& poll, Duration lease_left, Time now) const;
  // `waived`: of the leader that has handed over; none if this node stands by itself.
  void Stand(Ballot waived, Time now, Output& out);
  void TryToLead(Time now);
  void StepDown(const char* reason, Time now, Output& out);
  void CheckQuorum(Time now, Output& out);
  void SendHeartbeat(Time now);
  void FinishTransfer(Time now, Output& out);
  void HandOver(Time now, Output& out);
  void LeaveToOneWithRoom(Time now, Output& out);
  TransferResult CheckHeir(NodeId heir, Time now) const;
  // The lease ends with it, before anybody can be told.
  void EndLeading();
  // For how long this node has waited for its log or its state machine without progress.
  Duration DiskWait(Time now) const;
  // Whatever the node accepted now would only gather in memory.
  bool IsDiskStuck(Time now) const { return DiskWait(now) > options_.StallTimeout(); }
  bool IsPromiseSyncing() const { return acceptor_.DurablePromise(outbox_) != acceptor_.promised(); }
  void OnPromiseSyncing(Time now);
  // A sole voter has no competitor to wait for.
  void HurryIfSoleVoter(Time now);
  // Since when the disk has been busy with the oldest group that is not durable; kTimeNever if there is none. The wait
  // behind the group before does not count.
  Time WritingSince() const;
  // What is chosen fills the memory, for the state machine cannot keep up. This node takes nothing more until it has
  // applied some of it; the others can do without.
  bool IsFarBehind() const { return applied_ < chosen_index() && !acceptor_.HasMemoryFor(0); }

  // ---- Reads ----

  bool FollowsAnother() const { return leader_ != kNoNode && leader_ != self_.node; }
  // The slots that a former leader may have had chosen are applied, so the state is current.
  bool MayServeReads() const;
  // While leading.
  LeaderView ViewForReads(Time now) const;
  void ServeReads(Time now, Output& out);
  // The sender has told a chosen index of this ballot beside what it answers.
  void OnIndexTold(const Envelope& envelope, Ballot ballot, Slot index, Time now);

  const Options options_;
  const Identity self_;
  Configuration configuration_;  // governs the slot after the chosen index
  // It was chosen there, or, if that is not known any more, before; kNoSlot: it is the founding one.
  Slot configured_at_;
  Time configured_since_;  // when this process took it up

  Outbox outbox_;
  FirstMeeting meeting_;
  IntegrityMonitor integrity_;
  Group log_group_;
  Acceptor acceptor_;
  Learner learner_;
  Supply supply_;
  Proposer proposer_;
  Election election_;
  QuorumContact contact_;
  Reads reads_;
  ApplyLag lag_;
  struct Holding {
    Slot held;     // see Learner::held
    Slot applied;  // its state is that after this slot
    uint32_t speaks = 1;
    Time heard;
  };
  // Of one that was not heard since the start: nothing, since then.
  Holding HoldingOf(NodeId member) const;
  std::map<NodeId, Holding> held_;  // by others, as they have said
  const Time started_;

  Slot noticed_;  // chosen entries up to here have had their effect on this object
  Slot applied_;
  Slot needed_slot_;  // slots up to here are fetched even if the disk is full
  Time last_durable_at_ = Time::min();
  Duration last_write_took_ = Duration::zero();
  Time unapplied_since_ = kTimeNever;    // if something that was handed out is not applied
  LogTime log_time_;                     // the highest of all chosen entries
  Time more_spoken_since_ = kTimeNever;  // by all members, than the configuration's level
  NodeId leader_;
  Ballot leader_ballot_;
  const char* leader_reason_ = "";
  Predecessor predecessor_;
  uint64_t highest_round_ = 0;  // seen anywhere
  Time last_input_;
  Time uncommitted_since_ = kTimeNever;  // at a leader: proposed slots have waited since then, and none was chosen
  bool has_hurried_ = false;             // since this node last led

  std::optional<Candidature> candidature_;  // one of these at most
  std::optional<Leadership> leadership_;
  uint64_t last_probe_ = 0;  // of the last leadership that has ended
};

}  // namespace decree::paxos
