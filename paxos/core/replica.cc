#include "paxos/core/replica.h"

#include <algorithm>
#include <utility>

#include <glog/logging.h>

#include "paxos/base/overloaded.h"
#include "paxos/base/planted_bug.h"
#include "paxos/base/rare_case.h"
#include "paxos/core/protocol/number_check.h"

namespace decree::paxos {
namespace {

// Who was not heard for so long may never come back.
constexpr Duration kLostAfter = Seconds(60);

// What a node of this cluster may say whom the configuration here does not name. It may have been added, or removed,
// by an entry that is not known here yet: two who have not heard of each other must not be half a quorum each for ever
// (rule 10). What is known to be chosen is true whoever tells it.
bool IsForStrangers(const Message& message) {
  return std::holds_alternative<StateReport>(message) || std::holds_alternative<Fetch>(message) ||
         std::holds_alternative<FetchAnswer>(message) || std::holds_alternative<SnapshotRequest>(message) ||
         std::holds_alternative<SnapshotAnswer>(message);
}

// A restarted acceptor cannot know what lease it granted, so it refuses promises for the longest
// there may have been. One that never promised anything has granted nothing (rule 7).
Time RefusePromisesUntil(const RecoveredState& recovered, Time now) {
  if (recovered.promised.IsNone() || IsPlanted(PlantedBug::kGrantForgottenAtStart)) return now;
  return now + recovered.configuration.lease;
}

}  // namespace

Replica::Replica(const Options& options, const Identity& self, const RecoveredState& recovered, Random random, Time now)
    : options_(options),
      self_(self),
      configuration_(recovered.configuration),
      configured_since_(now),
      outbox_(self),
      meeting_(self, recovered, now),
      integrity_(self, recovered, configuration_, outbox_, now),
      acceptor_(options, recovered, RefusePromisesUntil(recovered, now)),
      learner_(options, recovered, acceptor_),
      supply_(options, acceptor_),
      proposer_(options, self.node),
      election_(options, random, now),
      contact_(options, self.node),
      reads_(options),
      lag_(options.StallTimeout()),
      started_(now),
      noticed_(recovered.chosen_index),
      applied_(recovered.applied),
      log_time_(recovered.log_time),
      last_input_(now) {
  CHECK(self.node != kNoNode);
  CHECK(!self.life.IsZero());
  configuration_.NoteIncarnations(meeting_.roster());
  if (configuration_.next_id != kNoNode) configured_at_ = recovered.chosen_index;
  if (!options.waits_for_unknown_members && configuration_.members.size() == 1) integrity_.SkipAskingAboutCopies();
  for (const Vote& vote : recovered.votes) NoteNeededSlots(vote.slot, *vote.entry, vote.ballot);
}

// ---- Inputs ----

void Replica::OnMessage(const Envelope& envelope, Time now, Output& out) {
  BeginInput(now, out);
  if (configuration_.Find(envelope.from) == nullptr) integrity_.OnStranger(envelope.from);
  if (const char* const reason = WhyIgnored(envelope)) {
    VLOG(2) << "dropped: " << envelope << " reason=\"" << reason << '"';
  } else {
    // A report comes whether or not this node is heard.
    if (!std::holds_alternative<StateReport>(envelope.message)) contact_.OnHeard(envelope.from, now);
    if (HasSoundNumbers(envelope, out)) Dispatch(envelope, now, out);
  }
  EndInput(now, out);
}

void Replica::OnTick(Time now, Output& out) {
  BeginInput(now, out);
  if (has_begun() && now >= states().report_at()) SendStateReport(now, out);
  if (is_halted()) return EndInput(now, out);
  meeting_.OnTick(options_.heartbeat, now, outbox_);
  if (has_begun()) AskAboutCopies(now);
  CheckQuorum(now, out);
  if (leadership_ && now >= leadership_->heartbeat_at()) SendHeartbeat(now);
  proposer_.OnTick(configuration_, chosen_index(), now, outbox_);
  if (now >= reads_.AskedUntil()) reads_.RefuseAsked(RefusedRead::Reason::kTimedOut, out);
  if (!leadership_ && now >= election_.deadline()) StartPoll(now, out);
  EndInput(now, out);
}

void Replica::OnDurable(Ticket ticket, Time now, Output& out) {
  BeginInput(now, out);
  last_write_took_ = now - std::min(now, WritingSince());
  outbox_.OnDurable(ticket);
  last_durable_at_ = now;
  integrity_.OnDurable(acceptor_.DurablePromise(outbox_), log_group_);
  EndInput(now, out);
}

void Replica::OnPromiseDurable(Ballot ballot, Time now, Output& out) {
  BeginInput(now, out);
  acceptor_.OnPromiseDurable(ballot, outbox_);
  EndInput(now, out);
}

void Replica::OnApplied(const StateDigest& state, Time now, Output& out) {
  BeginInput(now, out);
  CHECK_GE(state.slot, applied_);
  CHECK_LE(state.slot, learner_.emitted());
  applied_ = state.slot;
  unapplied_since_ = kTimeNever;
  integrity_.OnApplied(state);
  reads_.stamps().OnApplied(applied_);
  DropTail();
  EndInput(now, out);
}

void Replica::OnApplying(Time now) {
  if (unapplied_since_ != kTimeNever) unapplied_since_ = now;
}

void Replica::PersistChosenIndex(Slot slot, Time now, Output& out) {
  BeginInput(now, out);
  learner_.NoteChosenIndex(outbox_, slot);
  EndInput(now, out);
}

void Replica::OnTrimmed(Slot trim_point) {
  CHECK_LE(trim_point, applied_) << "rule 11: the log was trimmed above what is applied";
  acceptor_.OnTrimmed(trim_point);
}

void Replica::OnLogRead(const LogRead& read, std::vector<SlotEntry> entries, Time now, Output& out) {
  BeginInput(now, out);
  supply_.OnLogRead(read, std::move(entries), chosen_index(), outbox_, out.log_reads);
  EndInput(now, out);
}

ProposeResult Replica::Propose(ProposalId id, CommandBytes command, Time deadline, Room needed) {
  if (!leadership_ || proposer_.is_closed()) return ProposeResult::kNotLeader;
  if (command.size() > options_.command_bytes_max) return ProposeResult::kTooLarge;
  if (alarms().StopsWrites()) return ProposeResult::kAlarm;
  if (FindFullDisk(needed).has_value()) {
    RARE_CASE("a proposal was refused because no quorum has room for it");
    return ProposeResult::kDiskFull;
  }
  const bool is_full = pending_bytes() + CommandQueue::BytesOf(command) > options_.pending_bytes_max;
  // The largest command finds room where nothing waits.
  if (is_full && !proposer_.queue().empty()) {
    RARE_CASE("a proposal was refused because too much waits");
    return ProposeResult::kOverloaded;
  }
  proposer_.queue().Push(id, std::move(command), deadline);
  return ProposeResult::kQueued;
}

Time Replica::WantsCommandsAt() const {
  if (!leadership_ || pending_bytes() >= options_.batch_bytes_max) return kTimeNever;
  const bool refuses = proposer_.is_closed() || alarms().StopsWrites() || FindFullDisk(Room::kForAll).has_value();
  return refuses ? Time::min() : proposer_.FreeSlotAt(chosen_index());
}

std::optional<FullDisk> Replica::FindFullDisk(Room needed) const {
  if (!leadership_) return std::nullopt;
  return leadership_->FindFullDisk(configuration_, needed, last_input_);
}

void Replica::Flush(Time now, Output& out) {
  BeginInput(now, out);
  proposer_.Pump(configuration_, chosen_index(), now, outbox_, out);
  if (leadership_ && reads_.NeedProbe(leadership_->lease().last_probe())) SendHeartbeat(now);
  if (FollowsAnother()) {
    if (const auto request = reads_.BeginRound(now)) outbox_.Send(leader_, Life(), *request);
  }
  EndInput(now, out);
}

const char* Replica::WhyIgnored(const Envelope& envelope) const {
  if (is_halted() && !std::holds_alternative<StateReport>(envelope.message)) return "this node has halted";
  if (envelope.to != self_.node) return "for another node";
  // It may tell that this node has begun before.
  if (!has_begun() && std::holds_alternative<StateReport>(envelope.message)) return nullptr;
  const Member* const member = configuration_.Find(envelope.from);
  if (member == nullptr) {
    // One that was removed still reads for the clients that it has.
    const bool reads =
        configuration_.IsFormer(envelope.from) && std::holds_alternative<ReadIndexRequest>(envelope.message);
    if (!has_begun() || !(reads || IsForStrangers(envelope.message))) return "from a non-member";
    RARE_CASE("a node that the configuration does not name was heard");
    return nullptr;
  }
  if (!has_begun() && !std::holds_alternative<Introduction>(envelope.message))
    return "the cluster has not bootstrapped";
  if (!copies().has_asked() && !std::holds_alternative<Introduction>(envelope.message) &&
      !IsForStrangers(envelope.message)) {
    return "this node may not vote yet";
  }
  if (copies().IsRefused(envelope.from, envelope.from_life) && !std::holds_alternative<StateReport>(envelope.message)) {
    return "from a node on an old copy of its directory";
  }
  if (has_begun() && member->incarnation != envelope.from_incarnation && !IsPlanted(PlantedBug::kWipedNodeLetIn)) {
    RARE_CASE("a message from another incarnation was dropped");
    return "from another incarnation of the member";
  }
  if (!envelope.to_life.IsZero() && envelope.to_life != self_.life) {
    RARE_CASE("an answer to an earlier life was dropped");
    return "a response to an earlier run of this node";
  }
  return nullptr;
}

bool Replica::HasSoundNumbers(const Envelope& envelope, Output& out) const {
  const KnownNumbers known{.round = HighestRound(), .window_slots = options_.window_slots_max};
  const Status status = CheckNumbers(envelope.message, known);
  if (status.ok()) return true;
  out.problems.push_back(StrCat("n", envelope.from.value(), " sent an invalid message, which was rejected: ",
                                MessageName(envelope.message), ": ", std::string(status.message())));
  return false;
}

void Replica::Dispatch(const Envelope& envelope, Time now, Output& out) {
  CHECK(has_begun() || std::holds_alternative<Introduction>(envelope.message) ||
        std::holds_alternative<StateReport>(envelope.message))
      << "rule 10: acts before the first meeting: " << envelope;
  VLOG(2) << "received: " << envelope;
  std::visit(Overloaded{[&](const Introduction& m) { OnIntroduction(envelope, m); },
                        [&](const Poll& m) { OnPoll(envelope, m, now); },
                        [&](const PollAnswer& m) { OnPollAnswer(envelope, m, now, out); },
                        [&](const Prepare& m) { OnPrepare(envelope, m, now, out); },
                        [&](const Promise& m) { OnPromise(envelope, m, now); },
                        [&](const Accept& m) { OnAccept(envelope, m, now, out); },
                        [&](const Accepted& m) { OnAccepted(envelope, m); },
                        [&](const Nack& m) { OnNack(envelope, m, now, out); },
                        [&](const Heartbeat& m) { OnHeartbeat(envelope, m, now, out); },
                        [&](const HeartbeatAck& m) { OnHeartbeatAck(envelope, m, now, out); },
                        [&](const StampEcho& m) { OnEcho(envelope, m, now); },
                        [&](const Waiver& m) { OnWaiver(envelope, m, now, out); },
                        [&](const StandNow& m) { OnStandNow(envelope, m, now, out); },
                        [&](const Fetch& m) { OnFetch(envelope, m, out); },
                        [&](const FetchAnswer& m) { OnFetchAnswer(envelope, m, now); },
                        [&](const ReadIndexRequest& m) { OnReadIndexRequest(envelope, m, now, out); },
                        [&](const ReadIndexAnswer& m) { OnReadIndexAnswer(envelope, m, now, out); },
                        [&](const StateReport& m) { OnStateReport(envelope, m, now, out); },
                        [&](const SnapshotRequest& m) { OnSnapshotRequest(envelope, m, out); },
                        [&](const SnapshotAnswer& m) { learner_.OnSnapshotAnswer(envelope.from, m, now, out); }},
             envelope.message);
}

void Replica::BeginInput(Time now, Output& out) {
  CHECK(now >= last_input_) << "time went back";
  const Duration silence = now - last_input_;
  last_input_ = now;
  if (leadership_ && silence > options_.election_timeout_min) {
    RARE_CASE("a leader was held up for an election timeout");
    StepDown("core_stuck", now, out);
  }
  if (IsPromiseSyncing()) election_.OnPromiseSyncing(now);
  // Clients cannot renew their leases while the log stands still, so log time stands still too.
  if (leadership_) {
    const Duration waited = std::max(now - std::min(now, uncommitted_since_), DiskWait(now));
    proposer_.PauseLogTime(std::clamp(waited - options_.election_timeout_min, Duration::zero(), silence));
  }
}

void Replica::EndInput(Time now, Output& out) {
  do {
    while (const std::optional<Envelope> own = outbox_.TakeLoopback()) Dispatch(*own, now, out);
    if (const auto conflict = acceptor_.TakeConflict()) {
      integrity_.OnConflict(*conflict, out);
      StopIfHalted(now, out);
    }
    AdvanceChosen(now, out);
    TryToLead(now);
    if (MayFetch()) learner_.FetchMissing(now, outbox_);
    FinishTransfer(now, out);
    ServeReads(now, out);
  } while (outbox_.HasLoopback());
  learner_.NoteChosenIndex(outbox_);
  // What follows may not be for this program to understand.
  if (!integrity_.must_exit()) learner_.EmitDurable(outbox_, out);
  if (learner_.emitted() > applied_) unapplied_since_ = std::min(unapplied_since_, now);
  uncommitted_since_ = proposer_.slots_in_flight() > 0 ? std::min(uncommitted_since_, now) : kTimeNever;
  lag_.Update(leadership_ ? chosen_index() : std::max(chosen_index(), learner_.target()), applied_, now);
  HurryIfSoleVoter(now);
  outbox_.Drain(now, out);
}

void Replica::AdvanceChosen(Time now, Output& out) {
  learner_.Advance();
  if (noticed_ == chosen_index()) return;
  if (candidature_) election_.OnProgress(now);
  uncommitted_since_ = kTimeNever;
  proposer_.CheckChosen(chosen_index());
  while (noticed_ < chosen_index()) {
    ++noticed_;
    const Entry& entry = *acceptor_.VoteAt(noticed_)->entry;
    log_time_ = std::max(log_time_, entry.log_time);
    if (entry.kind == EntryKind::kConfiguration) TakeConfiguration(noticed_, entry, now, out);
  }
}

// A node that has finished phase 1 needs no values from others. It would announce what it learnt under its own
// ballot, where others may have voted for another value: a lower ballot's leader does not know that one of a
// higher ballot has had its own way in that slot. (Rule 4.)
bool Replica::MayLearn() const {
  if (is_halted() || IsDiskStuck(last_input_) || IsFarBehind()) return false;
  return proposer_.state() != Proposer::State::kProposing || IsPlanted(PlantedBug::kLeaderTakesValues);
}

bool Replica::HasSpaceToFetch() const {
  if (acceptor_.disk().room > Room::kNone || IsPlanted(PlantedBug::kFetchIgnoresFullDisk)) return true;
  // A member that this node has not heard of may need its promise.
  const bool misses_member = leader_ == kNoNode && copies().HasMissedAddition(configuration_);
  return candidature_.has_value() || misses_member || chosen_index() < needed_slot_;
}

// A leader sends entries to a lagging voter only when a quorum needs its vote.
void Replica::NoteNeededSlots(Slot slot, const Entry& entry, Ballot ballot) {
  if (IsNewCommands(entry, ballot)) return;
  const uint64_t allowed_lag = entry.kind == EntryKind::kConfiguration ? 0 : options_.window_slots_max;
  if (slot.value() > allowed_lag) needed_slot_ = std::max(needed_slot_, Slot(slot.value() - allowed_lag));
}

void Replica::StopIfHalted(Time now, Output& out) {
  if (!integrity_.TakeHalt()) return;
  if (role() != Role::kFollower) StepDown("halted", now, out);
  ForgetLeader("halted", out);
}

void Replica::OnRefused(const Rejection& rejection, Time now, Output& out) {
  BeginInput(now, out);
  integrity_.OnRejection(rejection);
  StopIfHalted(now, out);
  EndInput(now, out);
}

std::vector<std::string> Replica::Obstacles() const {
  if (is_halted()) return {integrity_.halt_reason()};
  if (integrity_.is_quarantined()) return {"this node's state differs from the majority's; see `decree alarm list`"};
  if (!learner_.has_state()) {
    return {
        "this node's store was deleted, by `decreed rebuild` or for lack of disk space; it votes, but serves no "
        "requests until it has downloaded a snapshot"};
  }
  return meeting_.Obstacles();
}

void Replica::DropTail() {
  while (acceptor_.dropped_index() < applied_ && acceptor_.bytes() > options_.tail_bytes_max) {
    acceptor_.DropFirst();
  }
}

Role Replica::role() const {
  CHECK(!candidature_ || !leadership_);
  return leadership_ ? Role::kLeader : candidature_ ? Role::kCandidate : Role::kFollower;
}

Time Replica::CutOffAt() const {
  if (leadership_ || leader_ != kNoNode || !takes_part()) return kTimeNever;
  return contact_.LostAt(configuration_);
}

Time Replica::LeaseUntil() const {
  if (!options_.uses_lease || !MayServeReads()) return Time::min();
  return leadership_->lease().HeldUntil(configuration_);
}

Duration Replica::LeaseLeft(Time now) const {
  const Time until = LeaseUntil();
  return until > now ? until - now : Duration::zero();
}

Time Replica::NextDeadline() const {
  // What it knows of alarms must get to the others.
  const Time report_at = has_begun() ? states().report_at() : kTimeNever;
  if (is_halted()) return report_at;
  Time next = std::min({report_at, meeting_.NextDeadline(), proposer_.NextDeadline()});
  if (MayFetch()) next = std::min(next, learner_.NextDeadline());
  next = std::min(next, leadership_ ? leadership_->NextDeadline() : election_.deadline());
  if (has_begun()) next = std::min(next, copies().NextDeadline());
  if (FollowsAnother()) next = std::min(next, reads_.NextRoundAt());
  return std::min(next, reads_.AskedUntil());
}

// ---- First meeting ----

void Replica::OnIntroduction(const Envelope& envelope, const Introduction& introduction) {
  const bool had_begun = has_begun();
  meeting_.OnIntroduction(envelope, introduction, outbox_);
  if (had_begun) return;
  configuration_.NoteIncarnations(meeting_.roster());
  if (has_begun())
    LOG(INFO) << "n" << self_.node << ": all founding members have connected, and the cluster has bootstrapped";
}

// ---- State machines ----

StateReport Replica::MakeStateReport() const {
  StateReport report;
  if (!is_halted()) {
    if (learner_.has_state()) report = states().Report();
    report.held = learner_.held();
    if (!learner_.has_state()) report.supplies = chosen_index();
    report.trim_point = acceptor_.trim_point();
  }
  report.withholds_snapshots = !MaySendSnapshot();
  report.ages = copies().Ages();
  report.alarms = alarms().alarms();
  report.speaks = options_.speaks.number;
  report.next_id = configuration_.NextId();
  return report;
}

void Replica::AskAboutCopies(Time now) {
  const std::vector<NodeId> members = integrity_.ToAsk(options_.heartbeat, now);
  if (members.empty()) return;
  StateReport question = MakeStateReport();
  question.asks = true;
  for (const NodeId member : members) outbox_.Send(member, Life(), question);
}

void Replica::SendStateReport(Time now, Output& out) {
  integrity_.OnReported(now);
  if (!is_halted()) {
    if (integrity_.JudgeState(applied_, now) && role() != Role::kFollower) StepDown("wrong_state", now, out);
    RaiseLevelInTime(now, out);
  }
  const StateReport report = MakeStateReport();
  for (const Member& member : configuration_.members) {
    if (member.id != self_.node) outbox_.Send(member.id, Life(), report);
  }
  integrity_.PersistChanges();
}

void Replica::ClearAlarms(Time now, Output& out) {
  BeginInput(now, out);
  integrity_.ClearAlarms();
  if (has_begun()) SendStateReport(now, out);
  EndInput(now, out);
}

void Replica::OnStateReport(const Envelope& envelope, const StateReport& report, Time now, Output& out) {
  if (!integrity_.CheckOwnDirectory(envelope.from, report)) return StopIfHalted(now, out);
  if (!has_begun()) return;
  integrity_.OnReport(envelope, report, out);
  const bool is_refused = copies().IsRefused(envelope.from, envelope.from_life);
  if (report.asks || is_refused) outbox_.Send(envelope.from, envelope.from_life, MakeStateReport());
  if (is_refused || is_halted()) return;
  // Who is no member here learns from this node that it was removed, or this node from it that it was added. Each may
  // be unknown to the other: an answer to an answer is not answered.
  const auto known = held_.find(envelope.from);
  const bool is_answer = known != held_.end() && now - known->second.heard < options_.heartbeat;
  if (configuration_.Find(envelope.from) == nullptr && !is_answer) {
    outbox_.Send(envelope.from, envelope.from_life, MakeStateReport());
  }
  // Less than before, if it has given up its state.
  held_[envelope.from] = {.held = report.held,
                          .applied = report.states.empty() ? kNoSlot : report.states.back().slot,
                          .speaks = report.speaks,
                          .heard = now};
  learner_.OnReport(envelope.from, envelope.from_life, report, now);
  integrity_.CompareState(envelope.from, report);
}

Slot Replica::HeldByOthers(Time now) const {
  Slot lowest = Slot::Max();
  for (const Member& member : configuration_.members) {
    if (member.id == self_.node) continue;
    const Holding holding = HoldingOf(member.id);
    if (now <= holding.heard + options_.absence_max) lowest = std::min(lowest, holding.held);
  }
  return lowest;
}

Slot Replica::HeldBy(NodeId member) const { return HoldingOf(member).held; }

Replica::Holding Replica::HoldingOf(NodeId member) const {
  const auto found = held_.find(member);
  return found == held_.end() ? Holding{.heard = started_} : found->second;
}

// ---- Phase 1 and 2 ----

void Replica::OnPrepare(const Envelope& envelope, const Prepare& prepare, Time now, Output& out) {
  NoteRound(prepare.ballot);
  if (acceptor_.OnPrepare(envelope, prepare, chosen_index(), now, outbox_)) {
    election_.OnPromiseGiven(now);
  }
  // Having promised a higher ballot, this node must not act on its own any more.
  if (role() != Role::kFollower && acceptor_.promised() > proposer_.ballot()) {
    StepDown("higher_ballot", now, out);
  }
  if (leader_ != kNoNode && acceptor_.promised() > leader_ballot_) ForgetLeader("another_stands", out);
}

void Replica::OnPromise(const Envelope& envelope, const Promise& promise, Time now) {
  const bool is_new = proposer_.OnPromise(envelope, promise, configuration_, now, outbox_);
  if (!candidature_ || promise.ballot != proposer_.ballot()) return;
  if (is_new) election_.OnProgress(now);
  // Nobody reports votes for what is known to be chosen.
  if (promise.chosen_index > chosen_index()) {
    RARE_CASE("a candidate lacked slots that a promise named as chosen");
    learner_.OnKnownElsewhere(envelope.from, envelope.from_life, promise.chosen_index, promise.trim_point, now, now);
  }
  for (const Vote& vote : promise.votes) {
    if (vote.chosen && vote.entry != nullptr) {
      learner_.Learn(vote.slot, vote.entry, envelope.from, outbox_);
    }
  }
}

void Replica::OnAccept(const Envelope& envelope, const Accept& accept, Time now, Output& out) {
  NoteRound(accept.ballot);
  const bool is_backed_up = !leadership_ && DiskWait(now) > options_.election_timeout_min && !acceptor_.HasMemoryFor(0);
  if (IsDiskStuck(now) || is_backed_up) {
    RARE_CASE("an Accept was dropped because the disk is stuck");
    return;
  }
  // A leader takes no more from its clients than it has memory for.
  if (!leadership_ && IsFarBehind()) {
    RARE_CASE("an Accept was dropped because too much is not applied yet");
    return;
  }
  if (!acceptor_.OnAccept(envelope, accept, chosen_index(), outbox_)) return;
  for (const SlotEntry& item : accept.entries) NoteNeededSlots(item.slot, *item.entry, accept.ballot);
  FollowLeader(envelope, accept.ballot, accept.chosen_index, now, out);
}

void Replica::OnAccepted(const Envelope& envelope, const Accepted& accepted) {
  if (!leadership_) return;
  const Duration round_trip = leadership_->round_trips().To(envelope.from);
  for (const SlotEntry& chosen :
       proposer_.OnAccepted(envelope.from, round_trip, accepted, configuration_, last_input_)) {
    learner_.OnCounted(chosen.slot, chosen.entry, accepted.ballot, outbox_);
  }
}

void Replica::OnNack(const Envelope& envelope, const Nack& nack, Time now, Output& out) {
  NoteRound(nack.promised);
  if (nack.is_syncing) return nack.ballot == proposer_.ballot() ? OnPromiseSyncing(now) : void();
  VLOG(1) << "n" << envelope.from << " has refused n" << self_.node << ": ballot=" << nack.ballot
          << " promised=" << nack.promised;
  if (role() == Role::kFollower || nack.ballot != proposer_.ballot()) return;
  if (nack.promised > proposer_.ballot()) return StepDown("higher_ballot", now, out);
  RARE_CASE("a candidate was refused because of a lease");
  // Others may still make a quorum, but our own promise is needed for our ballot.
  if (envelope.from == self_.node) StepDown("lease_granted_elsewhere", now, out);
}

// ---- Catch-up ----

void Replica::OnFetch(const Envelope& envelope, const Fetch& fetch, Output& out) {
  proposer_.OnVoterKnows(envelope.from, fetch.position.slot.Previous());
  supply_.OnFetch(envelope, fetch, chosen_index(), outbox_, out.log_reads);
}

void Replica::OnFetchAnswer(const Envelope& envelope, const FetchAnswer& answer, Time now) {
  if (!MayFetch()) {
    RARE_CASE("values came to a node that takes none");
    return;
  }
  learner_.OnFetchAnswer(envelope.from, answer, now, outbox_);
}

// ---- Snapshots ----

void Replica::OnSnapshotRequest(const Envelope& envelope, const SnapshotRequest& request, Output& out) {
  const SnapshotRead read{.to = envelope.from, .life = envelope.from_life, .request = request};
  if (MaySendSnapshot()) {
    out.snapshot_reads.push_back(read);
  } else {
    outbox_.Send(read.to, read.life, SnapshotAnswer{.number = request.number, .slot = {}});
  }
}

void Replica::SendSnapshot(const SnapshotRead& read, SnapshotAnswer answer, Time now, Output& out) {
  BeginInput(now, out);
  outbox_.Send(read.to, read.life, std::move(answer));
  EndInput(now, out);
}

void Replica::OnSnapshotWritten(uint64_t attempt, bool is_sound, Time now, Output& out) {
  BeginInput(now, out);
  learner_.snapshot().OnWritten(attempt, is_sound);
  EndInput(now, out);
}

// Like a value of others, a state of others is nothing for a leader.
bool Replica::MayInstall() const { return MayLearn() && learner_.IsStateReady(); }

void Replica::OnInstalled(const InstalledState& installed, Time now, Output& out) {
  BeginInput(now, out);
  CHECK(MayInstall());
  const Slot slot = installed.state.slot;
  LOG(INFO) << "n" << self_.node << " installed a snapshot: slot=" << slot << " before=" << applied_;
  if (candidature_) StepDown("state_replaced", now, out);
  acceptor_.OnInstalled(slot);
  learner_.OnInstalled(slot);
  integrity_.OnInstalled(installed.state);
  noticed_ = applied_ = slot;
  unapplied_since_ = kTimeNever;
  log_time_ = std::max(log_time_, installed.log_time);
  configuration_ = installed.configuration;
  configuration_.NoteIncarnations(meeting_.roster());
  configured_at_ = configuration_.next_id == kNoNode ? kNoSlot : slot;
  configured_since_ = now;
  if (!MayGoOnUnder(configuration_, now, out)) RARE_CASE("a state came that only a newer version understands");
  EndInput(now, out);
}

bool Replica::MayGiveUpState(Time now) const {
  if (!MayLearn() || !learner_.has_state()) return false;
  return std::all_of(configuration_.members.begin(), configuration_.members.end(), [&](const Member& member) {
    if (!member.voter || member.id == self_.node) return true;
    // Whoever was not heard since the start may lack more than this node.
    const Holding holding = HoldingOf(member.id);
    const bool is_lost = now > holding.heard + kLostAfter;
    // Of two that know the same, one must not rely on the other and the other on it.
    return is_lost || std::pair(holding.applied, member.id) > std::pair(applied_, self_.node);
  });
}

void Replica::OnStateGivenUp(Time now, Output& out) {
  BeginInput(now, out);
  LOG(WARNING) << "n" << self_.node << " deleted its store, and waits for a snapshot: chosen_index=" << chosen_index();
  if (candidature_) StepDown("state_given_up", now, out);
  learner_.OnStateGivenUp();
  reads_.RefuseAsked(RefusedRead::Reason::kNoLeader, out);
  EndInput(now, out);
}

}  // namespace decree::paxos
