#include "paxos/node/node.h"

#include <algorithm>
#include <utility>

#include <glog/logging.h>

#include "paxos/base/planted_bug.h"
#include "paxos/base/rare_case.h"
#include "paxos/node/replay.h"

namespace decree::paxos {
namespace {

constexpr size_t kProblemsMax = 16;
// Where the disk was full.
constexpr Duration kTryAgainAfter = Milliseconds(200);

// What the log holds above this slot.
StatusOr<std::vector<Vote>> ReadVotes(SegmentLog& log, Slot dropped_index) {
  std::vector<Vote> votes;
  Slot next = dropped_index.Next();
  while (next <= log.recovered().last_slot) {
    ASSIGN_OR_RETURN(std::vector<Vote> page, log.Read(next, log.recovered().last_slot, kReplayBytes));
    if (page.empty()) break;
    next = page.back().slot.Next();
    std::move(page.begin(), page.end(), std::back_inserter(votes));
  }
  return votes;
}

}  // namespace

StatusOr<Configuration> CurrentConfiguration(const SegmentLog& log, const StateMachine& state_machine) {
  const std::string applied = state_machine.configuration();
  if (!applied.empty()) return Configuration::Decode(applied);
  const std::optional<KnownMembers>& kept = log.recovered().members;
  return kept.has_value() && !state_machine.has_state() ? kept->configuration : log.identity().first_known();
}

StatusOr<std::unique_ptr<Node>> Node::Start(const Options& options, SegmentLog& log, StateMachine& state_machine,
                                            Transport& transport, const Clock& clock, Life life, uint64_t seed,
                                            const OnProgress& on_progress) {
  RETURN_IF_ERROR(options.Validate());
  ASSIGN_OR_RETURN(const Slot chosen_index, BringUpToDate(options, log, state_machine, on_progress));

  RecoveredState recovered{.promised = log.recovered().promised,
                           .chosen_index = chosen_index,
                           .trim_point = log.recovered().trim_point,
                           .dropped_index = {},
                           .applied = chosen_index,
                           .digest = state_machine.digest(),
                           .has_state = state_machine.has_state(),
                           .votes = {},
                           .configuration = {},
                           .log_time = state_machine.log_time(),
                           .roster = log.recovered().roster,
                           .starts = log.recovered().starts,
                           .last_group = log.last_group(),
                           .notes = log.recovered().notes};
  // Keeps as much of what is chosen at hand as before the restart, so that no vote goes to another value there.
  recovered.dropped_index = log.TailStart(chosen_index, options.tail_bytes_max).Previous();
  ASSIGN_OR_RETURN(recovered.votes, ReadVotes(log, recovered.dropped_index));
  ASSIGN_OR_RETURN(recovered.configuration, CurrentConfiguration(log, state_machine));
  RETURN_IF_ERROR(options.ValidateWith(recovered.configuration));

  const Identity self{.node = log.identity().node, .incarnation = log.identity().incarnation, .life = life};
  RETURN_IF_ERROR(FirstMeeting::Check(self, recovered));
  return std::unique_ptr<Node>(new Node(options, log, state_machine, transport, clock, self, recovered, seed));
}

Node::Node(const Options& options, SegmentLog& log, StateMachine& state_machine, Transport& transport,
           const Clock& clock, const Identity& self, const RecoveredState& recovered, uint64_t seed)
    : options_(options),
      slow_work_(clock),
      log_(log, clock, slow_work_),
      state_machine_(state_machine),
      transport_(transport),
      clock_(clock),
      replica_(options, self, recovered, Random(seed), clock.Now()),
      unapplied_(state_machine, clock, [this] { replica_.OnApplying(clock_.Now()); }),
      snapshots_(
          state_machine, options.snapshot_piece_bytes,
          [this](const SnapshotRead& read, SnapshotAnswer answer) {
            replica_.SendSnapshot(read, std::move(answer), clock_.Now(), out_);
          },
          [this](uint64_t attempt, const Status& written) {
            if (!written.ok() && !absl::IsResourceExhausted(written)) NoteProblem(written);
            replica_.OnSnapshotWritten(attempt, written.ok(), clock_.Now(), out_);
          }) {
  has_applied_admission_ = !log.identity().joined.has_value();
  NoteAdmission();
}

void Node::NoteAdmission() {
  if (has_applied_admission_ || !state_machine_.has_state()) return;
  const StatusOr<Configuration> applied = Configuration::Decode(state_machine_.configuration());
  has_applied_admission_ = applied.ok() && applied->NextId() > replica_.self().node;
}

// ---- Inputs ----

void Node::OnMessage(const Envelope& envelope) { replica_.OnMessage(envelope, clock_.Now(), out_); }

void Node::Propose(CommandBytes command, Time deadline, OnProposalEnd done, Room needed, bool awaits_outcome) {
  const ProposalId id(next_request_++);
  switch (replica_.Propose(id, std::move(command), deadline, needed)) {
    case ProposeResult::kQueued:
      queued_.emplace(id.value(), Proposed{.done = std::move(done), .awaits_outcome = awaits_outcome});
      return;
    case ProposeResult::kNotLeader:
      return done({.kind = ProposalEnd::Kind::kNotLeader, .answer = {}});
    case ProposeResult::kOverloaded:
      return done({.kind = ProposalEnd::Kind::kOverloaded, .answer = {}});
    case ProposeResult::kTooLarge:
      return done({.kind = ProposalEnd::Kind::kTooLarge, .answer = {}});
    case ProposeResult::kDiskFull:
      return done({.kind = ProposalEnd::Kind::kDiskFull, .answer = {}});
    case ProposeResult::kAlarm:
      return done({.kind = ProposalEnd::Kind::kAlarm, .answer = {}});
  }
}

bool Node::ReadUnderLease() {
  const Time now = IsPlanted(PlantedBug::kLeaseLookedAtEarly) ? led_until_ : clock_.Now();
  if (!published_.Look().Covers(now, state_machine_.applied())) return false;
  ++reads_under_lease_;
  return true;
}

std::optional<Duration> Node::Staleness() const {
  const Time now = clock_.Now();
  return published_.Look().Covers(now, state_machine_.applied()) ? Duration::zero() : replica_.Staleness(now);
}

void Node::Read(OnReadEnd done, ReadProof proof) {
  if (proof == ReadProof::kLeaseOrRound && ReadUnderLease()) return done({.granted = true});
  const ReadId id(next_request_++);
  reading_.emplace(id.value(), std::move(done));
  replica_.Read(id, clock_.Now(), out_, proof);
}

TransferResult Node::TransferLeadership(NodeId heir) { return replica_.TransferLeadership(heir, clock_.Now(), out_); }

Status Node::ChangeMembers(const MemberChange& change, bool accepts_risk) {
  return replica_.ChangeMembers(change, accepts_risk, clock_.Now(), out_);
}

Status Node::CheckChange(const MemberChange& change, bool accepts_risk) const {
  return replica_.CheckChange(change, accepts_risk, clock_.Now());
}

void Node::Turn() {
  const Time now = clock_.Now();
  if (replica_.NextDeadline() <= now) replica_.OnTick(now, out_);
  // A state can only be replaced while nothing else is under way.
  log_.KeepHere(replica_.MayInstall() || replica_.learner().snapshot().is_waiting());
  if (!log_.is_out() && std::exchange(writes_wait_, false)) {
    KeepMembers();
    TrimLog();
    ReadLog();
  }
  WriteLog();
  ApplyChosen();
  for (;;) {
    if (const Time at = DrawsCommandsAt(); at != kTimeNever && at <= clock_.Now()) {
      source_->Supply(options_.batch_bytes_max - replica_.pending_bytes());
    }
    replica_.Flush(clock_.Now(), out_);
    LoseSight();
    // Only where nothing is under way: it may concern slots that are skipped.
    if (IsAtRest()) MakeRoomForSnapshot();
    if (IsAtRest()) InstallSnapshot();
    if (IsEmpty(out_)) break;
    Output out = std::exchange(out_, {});
    Carry(out);
  }
  ReadLog();
  KeepMembers();
  TrimLog();
  snapshots_.Tidy(replica_, clock_.Now());
  Publish();
  NoteLeadership();
}

Time Node::DrawsCommandsAt() const {
  return source_ != nullptr && source_->HasCommands() ? replica_.WantsCommandsAt() : kTimeNever;
}

// ---- One round ----

void Node::Carry(Output& out) {
  for (std::string& problem : out.problems) {
    if (problems_.size() < kProblemsMax) problems_.push_back(std::move(problem));
  }
  // First the messages: they travel while the log is written.
  Send(std::move(out.messages));
  NotePlacements(out.placements);
  std::move(out.records.begin(), out.records.end(), std::back_inserter(unwritten_));
  WriteLog();
  unapplied_.Add(std::move(out.entries));
  ApplyChosen();
  for (const LogRead& read : out.log_reads) {
    // A peer that has begun anew does not wait for what it asked before.
    std::erase_if(log_reads_, [&](const LogRead& other) { return other.to == read.to; });
    log_reads_.push_back(read);
  }
  for (const SnapshotRead& read : out.snapshot_reads) snapshots_.Read(read, clock_.Now());
  for (ReceivedPiece& piece : out.received_pieces) snapshots_.Write(std::move(piece));
  TellEnds(out);
}

void Node::WriteLog() {
  if (unwritten_.empty() || log_.is_out() || clock_.Now() < try_again_at_) return;
  CHECK(std::is_sorted(unwritten_.begin(), unwritten_.end(), [](const RecordBatch& left, const RecordBatch& right) {
    return left.ticket < right.ticket;
  })) << "what is written later would count as durable with what comes before it";
  struct Write {
    std::vector<RecordBatch> batches;
    std::optional<Group> group;
  };
  const auto write = std::make_shared<Write>(Write{.batches = std::exchange(unwritten_, {}), .group = {}});
  log_.Do(
      "writing the log",
      [write](SegmentLog& log) {
        if (log.Append(write->batches)) write->group = log.last_group();
      },
      [this, write] { OnWritten(std::move(write->batches), write->group); });
  writes_wait_ = log_.is_out();
  if (writes_wait_) on_log_write_waiting_();
}

void Node::OnWritten(std::vector<RecordBatch> batches, std::optional<Group> group) {
  if (!group.has_value()) {
    std::move(unwritten_.begin(), unwritten_.end(), std::back_inserter(batches));
    unwritten_ = std::move(batches);
    try_again_at_ = clock_.Now() + kTryAgainAfter;
    // An election may need this node's promise.
    return replica_.OnPromiseDurable(log_.log()->durable_promise(), clock_.Now(), out_);
  }
  counts_.log_syncs.Add(log_.last_duration());
  replica_.OnLogGroup(*group);
  replica_.OnDurable(batches.back().ticket, clock_.Now(), out_);
  // What waited for the log, votes above all: a leader is not to wait until this node has applied what
  // was chosen before.
  Send(std::exchange(out_.messages, {}));
}

void Node::ApplyChosen() {
  const auto take = [this] { return unapplied_.Take(replica_.learner().held()); };
  for (ApplyQueue::Batch batch = take(); !batch.entries.empty(); batch = take()) Apply(batch);
  if (unapplied_.held_back() != kNoSlot) replica_.PersistChosenIndex(unapplied_.held_back(), clock_.Now(), out_);
}

void Node::Send(std::vector<Envelope> messages) {
  // Before anything leaves: a waiver may be among the messages, and an answer depend on a new index.
  Publish();
  for (Envelope& envelope : messages) {
    if (const auto* const waiver = std::get_if<Waiver>(&envelope.message)) {
      CHECK(last_published_.ballot != waiver->ballot) << "rule 7: a lease is waived and still held";
    }
    transport_.Send(std::move(envelope));
  }
}

void Node::NotePlacements(const std::vector<Placement>& placements) {
  for (const Placement& placement : placements) {
    auto queued = queued_.extract(placement.id.value());
    CHECK(!queued.empty()) << "a placement for an unknown proposal " << placement.id;
    Proposed& command = proposed_[placement.slot].emplace_back(std::move(queued.mapped()));
    command.ballot = placement.ballot;
    command.index = placement.index;
    may_lose_sight_ |= !command.awaits_outcome;
  }
}

void Node::Apply(const ApplyQueue::Batch& batch) {
  for (const ChosenEntry& chosen : batch.entries) bytes_since_checkpoint_ += EntryBytes(*chosen.entry);
  std::vector<CommandAnswer> answers;
  counts_.applies.Add(slow_work_.Measure(
      "applying commands", [&] { state_machine_.Apply(batch.slots, proposed_.empty() ? nullptr : &answers); }));
  const Slot last = batch.entries.back().slot;
  CHECK_EQ(state_machine_.applied(), last);
  NoteAdmission();
  replica_.OnApplied({.slot = last, .digest = state_machine_.digest()}, clock_.Now(), out_);
  Answer(batch.entries, answers);
  ServeGranted(last);
}

void Node::ServeGranted(Slot applied) {
  while (!granted_.empty() && granted_.begin()->first <= applied) {
    const std::vector<OnReadEnd> ready = std::move(granted_.begin()->second);
    granted_.erase(granted_.begin());
    for (const OnReadEnd& done : ready) done({.granted = true});
  }
}

void Node::Answer(std::span<const ChosenEntry> entries, std::vector<CommandAnswer>& answers) {
  if (proposed_.empty()) return;
  CHECK(last_published_ == LeaseView() || last_published_.index >= entries.back().slot)
      << "rule 7: a read under the lease would miss what is about to be answered";
  // Both are in slot order, and a slot's answers in the order of its commands.
  size_t next = 0;
  for (const ChosenEntry& chosen : entries) {
    while (next < answers.size() && answers[next].slot < chosen.slot) ++next;
    auto proposed = proposed_.extract(chosen.slot);
    if (proposed.empty()) continue;
    for (Proposed& command : proposed.mapped()) {
      if (command.ballot != chosen.entry->proposer) {
        RARE_CASE("a proposed command lost its slot to another value");
        command.done({.kind = ProposalEnd::Kind::kSuperseded, .answer = {}});
        continue;
      }
      const size_t position = next + command.index;
      CHECK_LT(position, answers.size()) << "slot " << chosen.slot;
      CHECK_EQ(answers[position].slot, chosen.slot);
      CHECK_EQ(answers[position].index, command.index);
      command.done({.kind = ProposalEnd::Kind::kApplied, .answer = std::move(answers[position].bytes)});
    }
  }
}

void Node::TellEnds(Output& out) {
  for (const DroppedProposal& dropped : out.dropped) {
    auto queued = queued_.extract(dropped.id.value());
    CHECK(!queued.empty()) << "an unknown proposal was dropped: " << dropped.id;
    const bool expired = dropped.reason == DroppedProposal::Reason::kDeadline;
    queued.mapped().done(
        {.kind = expired ? ProposalEnd::Kind::kDeadline : ProposalEnd::Kind::kNotLeader, .answer = {}});
  }
  for (const ReadGrant& grant : out.reads) {
    auto reading = reading_.extract(grant.id.value());
    CHECK(!reading.empty()) << "an unknown read was granted: " << grant.id;
    if (grant.slot <= state_machine_.applied()) {
      reading.mapped()({.granted = true});
    } else {
      RARE_CASE("a granted read waited for the state machine");
      granted_[grant.slot].push_back(std::move(reading.mapped()));
    }
  }
  for (const RefusedRead& refused : out.refused_reads) {
    auto reading = reading_.extract(refused.id.value());
    CHECK(!reading.empty()) << "an unknown read was refused: " << refused.id;
    reading.mapped()({.granted = false, .reason = refused.reason});
  }
}

void Node::KeepMembers() {
  if (members_kept_at_ == replica_.configured_at() || log_.is_out()) return;
  members_kept_at_ = replica_.configured_at();
  const std::optional<KnownMembers>& kept = log_.log()->recovered().members;
  if (kept.has_value() && kept->configuration == replica_.configuration()) return;
  const KnownMembers members{.slot = members_kept_at_, .configuration = replica_.configuration()};
  log_.Do(
      "writing the log", [members](SegmentLog& log) { log.KeepMembers(members); }, [] {});
}

void Node::TrimLog() {
  if (bytes_since_checkpoint_ >= options_.checkpoint_bytes) {
    state_machine_.BeginCheckpoint();
    bytes_since_checkpoint_ = 0;
  }
  if (log_.is_out()) return;
  if (clock_.Now() < trim_again_at_) return;
  const Slot durable = IsPlanted(PlantedBug::kTrimmedTooFar) ? state_machine_.applied() : state_machine_.durable();
  // What others lack is kept for them where there is room, and else they take in a whole state.
  const bool has_room = replica_.acceptor().disk().room == Room::kForAll;
  const Slot held = has_room ? replica_.HeldByOthers(clock_.Now()) : Slot::Max();
  if (!log_.log()->HasToTrim(durable, held)) return;
  const auto trim_point = std::make_shared<Slot>();
  log_.Do(
      "trimming the log", [durable, held, trim_point](SegmentLog& log) { *trim_point = log.Trim(durable, held); },
      [this, trim_point] {
        if (*trim_point == replica_.acceptor().trim_point()) trim_again_at_ = clock_.Now() + kTryAgainAfter;
        replica_.OnTrimmed(*trim_point);
      });
}

void Node::MakeRoomForSnapshot() {
  const std::optional<uint64_t> news = snapshots_.TakeLackOfRoom();
  if (news.has_value()) bytes_without_room_ = *news;
  if (bytes_without_room_ == 0) return;
  const bool had_state = state_machine_.has_state();
  const bool may_give_up = !had_state || replica_.MayGiveUpState(clock_.Now());
  if (news.has_value() && !may_give_up) {
    NoteProblem(absl::ResourceExhaustedError(
        StrCat("this node needs a snapshot of ", *news >> 20,
               " MiB, which does not fit on its disk beside its store. It will delete its store first, once no other "
               "member is further behind; free disk space to avoid that")));
  }
  // It may be asked for again by now, or not be needed any more.
  const bool is_missing = replica_.learner().snapshot().is_waiting();
  if (is_missing && !may_give_up) return;
  const uint64_t bytes = std::exchange(bytes_without_room_, 0);
  if (!is_missing) return;
  // For want of room the log may not have been cut off where it was installed.
  if (had_state && !log_.log()->DropUpTo(state_machine_.installed())) {
    return NoteProblem(
        absl::ResourceExhaustedError("the disk is too full to replace the store with a snapshot; free some space"));
  }
  if (const Status given_up = state_machine_.GiveUp(bytes); !given_up.ok()) return NoteProblem(given_up);
  if (!had_state) return;
  RARE_CASE("a state was given up to make room for another");
  replica_.OnStateGivenUp(clock_.Now(), out_);
}

void Node::InstallSnapshot() {
  if (!replica_.MayInstall()) return;
  const SnapshotFetch& snapshot = replica_.learner().snapshot();
  // From here on the next start has the new state. What is left of the log then contradicts it no more than now.
  if (const Status installed = snapshots_.Install(); !installed.ok()) {
    NoteProblem(installed);
    return replica_.OnSnapshotWritten(snapshot.attempt(), false, clock_.Now(), out_);
  }
  const Slot slot = state_machine_.applied();
  CHECK_EQ(slot, snapshot.slot());
  ++counts_.snapshots_installed;
  NoteAdmission();
  if (!IsPlanted(PlantedBug::kLogNotCutOff)) log_.log()->DropUpTo(slot);
  const StatusOr<Configuration> configuration = CurrentConfiguration(*log_.log(), state_machine_);
  CHECK(configuration.ok()) << configuration.status();
  replica_.OnInstalled({.state = {.slot = slot, .digest = state_machine_.digest()},
                        .configuration = *configuration,
                        .log_time = state_machine_.log_time()},
                       clock_.Now(), out_);
  while (!proposed_.empty() && proposed_.begin()->first <= slot) {
    const auto skipped = proposed_.extract(proposed_.begin());
    for (const Proposed& command : skipped.mapped()) command.done({.kind = ProposalEnd::Kind::kUnknown, .answer = {}});
  }
  if (!replica_.is_halted()) ServeGranted(slot);
}

void Node::NoteProblem(const Status& problem) {
  if (problems_.size() < kProblemsMax) problems_.emplace_back(problem.message());
}

Time Node::NextDeadline() const {
  // A call since the last turn has left something to do, such as a transfer of leadership.
  if (!IsEmpty(out_) || (!log_reads_.empty() && !log_.is_out())) return Time::min();
  Time next = std::min(replica_.NextDeadline(), snapshots_.NextDeadline());
  // Whoever uses the log now is an input when it ends.
  if (!unwritten_.empty() && !log_.is_out()) next = std::min(next, try_again_at_);
  next = std::min({next, unapplied_.NextDeadline(), DrawsCommandsAt()});
  return std::min({next, LosesSightAt(), granted_.empty() ? kTimeNever : IsAloneFrom()});
}

Time Node::LosesSightAt() const {
  if (proposed_.empty() || (!may_lose_sight_ && !replica_.is_halted())) return kTimeNever;
  return std::min(IsAloneFrom(), led_until_ + hand_over_max());
}

Time Node::IsAloneFrom() const { return replica_.is_halted() ? Time::min() : replica_.CutOffAt(); }

void Node::LoseSight() {
  const Time now = clock_.Now();
  if (replica_.role() == Role::kLeader) led_until_ = now;
  // A former leader whose disk is only slow needs several syncs to learn the outcomes.
  const bool is_left_behind =
      !proposed_.empty() && replica_.IsStalled(now) && now > led_until_ + 3 * options_.StallTimeout();
  if (now >= LosesSightAt() || is_left_behind) {
    RARE_CASE("a former leader lost sight of what it had proposed");
    may_lose_sight_ = false;
    for (auto& [slot, commands] : std::exchange(proposed_, {})) {
      for (Proposed& command : commands) {
        command.awaits_outcome && !replica_.is_halted() && !is_left_behind
            ? proposed_[slot].push_back(std::move(command))
            : command.done({.kind = ProposalEnd::Kind::kUnknown, .answer = {}});
      }
    }
  }
  if (granted_.empty() || (now < IsAloneFrom() && !replica_.IsStalled(now))) return;
  for (const auto& [slot, reads] : std::exchange(granted_, {})) {
    for (const OnReadEnd& done : reads) done({.granted = false, .reason = RefusedRead::Reason::kNoLeader});
  }
}

void Node::ReadLog() {
  if (log_reads_.empty() || log_.is_out()) return;
  const LogRead read = log_reads_.front();
  log_reads_.pop_front();
  const auto votes = std::make_shared<StatusOr<std::vector<Vote>>>();
  log_.Do(
      "reading the log",
      [read, votes](SegmentLog& log) { *votes = log.Read(read.first_slot, read.last_slot, read.bytes_max); },
      [this, read, votes] { OnLogRead(read, *votes); });
}

void Node::OnLogRead(const LogRead& read, const StatusOr<std::vector<Vote>>& votes) {
  std::vector<SlotEntry> entries;
  if (votes.ok()) {
    for (const Vote& vote : *votes) entries.push_back({.slot = vote.slot, .entry = vote.entry});
  } else {
    NoteProblem(absl::DataLossError(StrCat(votes.status().message(), ". First wait until n", read.to.value(),
                                           " has caught up, from another log or from a snapshot")));
  }
  replica_.OnLogRead(read, std::move(entries), clock_.Now(), out_);
}

void Node::OnIdle() {
  if (!HasIdleWork()) return;
  log_.Do(
      "writing the log", [](SegmentLog& log) { log.OnIdle(); }, [] {});
}

void Node::Publish() {
  const Time until = replica_.LeaseUntil();
  const LeaseView view = until == Time::min()
                             ? LeaseView()
                             : LeaseView{.ballot = replica_.ballot(), .until = until, .index = replica_.chosen_index()};
  if (view == last_published_) return;
  last_published_ = view;
  published_.Publish(view);
}

ReadCounts Node::read_counts() const {
  ReadCounts counts = replica_.read_counts();
  counts.under_lease += reads_under_lease_;
  return counts;
}

void Node::NoteLeadership() {
  const std::pair now{replica_.leader(), replica_.ballot()};
  if (now == last_leadership_) return;
  last_leadership_ = now;
  ++leadership_changes_;
}

bool Node::IsEmpty(const Output& out) {
  return out.messages.empty() && out.records.empty() && out.entries.empty() && out.reads.empty() &&
         out.refused_reads.empty() && out.placements.empty() && out.dropped.empty() && out.log_reads.empty() &&
         out.snapshot_reads.empty() && out.received_pieces.empty() && out.problems.empty();
}

}  // namespace decree::paxos
