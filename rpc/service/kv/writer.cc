#include "rpc/service/kv/writer.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <glog/logging.h>

#include "kv/command.h"
#include "kv/operations/needs.h"
#include "paxos/base/planted_bug.h"
#include "paxos/base/rare_case.h"
#include "rpc/limits/caller_address.h"
#include "rpc/service/kv/answers.h"
#include "rpc/service/kv/commands.h"

namespace decree::rpc {
namespace {

using absl::StatusCode;
using paxos::NodeId;
using paxos::ProposalEnd;

// How long a former leader may take to answer forwarded writes: it may just be handing over.
constexpr Duration kForwardGrace = Milliseconds(200);
// The pause before a write that found no room tries again.
constexpr Duration kTryAgainAfter = Milliseconds(10);
// What a write takes of a slot beyond its bytes. It limits the number of small ones in a slot, and so the time that a
// slot takes, for which everybody else waits.
constexpr size_t kWeightOfEach = 512;
// How many full slots may be proposed and not applied. If the state machine is slower than the log, writes wait in
// line.
constexpr size_t kSlotsUnappliedMax = 4;
// For so long after a write was shed, the operator is told.
constexpr Duration kTellOverloadFor = Seconds(5);
// For so long after the line has refused a write, large ones may be refused unread. That does not prolong it.
constexpr Duration kShedUnreadFor = Seconds(2);

Failure ShedFailure(const Leadership& leadership, const char* why) {
  Failure failure =
      Overloaded(StrCat("too many writes are waiting at ", leadership.Name(), ", and ", why), kNotCarriedOut);
  failure.detail.set_reason(v1::ErrorDetail::REASON_SHED);
  return failure;
}

// The verdict on the last copy does not cover an earlier one.
void BecomeUnknown(Failure& failure) {
  failure.detail.set_outcome(v1::ErrorDetail::OUTCOME_UNKNOWN);
  if (failure.detail.reason() != v1::ErrorDetail::REASON_ASK_ANOTHER) failure.detail.clear_reason();
  failure.SetVerdict(kMayHappen);
}

}  // namespace

// A write under way, and everybody who waits for it: when a client repeats a request of its session, the repeat waits
// for the copy under way. Whatever the write waits for holds a reference to it.
class Writer::Write final : public WriteLine::Job, public std::enable_shared_from_this<Write> {
 public:
  Write(Writer& writer, const v1::Command& command, const std::string& caller, const WriteOptions& options)
      : writer_(writer),
        command_(std::make_shared<const std::string>(command.SerializeAsString())),
        id_(command.session(), command.number()),
        needed_(kv::MayAddToKeys(command) ? paxos::Room::kForAll : paxos::Room::kToFree),
        level_(LevelOf(command)),
        skips_queue_(command.has_renew_leases()),
        work_(writer.machine_.WorkOf(command)),
        client_(work_ == 0              ? std::string()
                : options.was_forwarded ? caller
                                        : ClientOf(caller)),
        claim_{.origin = options.origin,
               .may_be_shed = options.is_single && !InSession() && IsSmall(),
               .weight = command_->size() + kWeightOfEach},
        waited_before_(options.waited),
        // The node that has forwarded a write decides by itself how long to wait.
        awaits_outcome_(!InSession() && (options.never_retries || options.was_forwarded)) {}

  const RequestId& id() const { return id_; }
  // Whether the command is the same request.
  bool IsCopiedBy(v1::Command& command) { return kv::RequestHash(command) == Hash(); }

  // Also tells `done` how the write ends, or that it has not ended in time.
  void Join(const WriteOptions& options, OnEnd done) {
    const Time answer_by = AnswerBy(writer_.loop_.RoughlyNow(), options.time_left);
    const auto waiter = waiters_.emplace(waiters_.end(), options, answer_by, std::move(done));
    waiter->deadline.emplace(writer_.loop_.timers(), [this, waiter] { OnDeadline(waiter); });
    waiter->deadline->Set(answer_by);
  }

  // Makes an attempt: the first, or another after something has changed.
  void Try() {
    if (state_ == State::kEnded || FindLeader() == paxos::kNoNode) return;
    in_line_since_ = writer_.loop_.RoughlyNow();
    if (work_ > 0 && writer_.leadership_.IsOwn()) return AwaitRoomForWork();
    state_ = State::kInLine;
    if (skips_queue_) return static_cast<void>(OnTurn(in_line_since_, /*is_crowded=*/false));
    writer_.line_.Enter(shared_from_this(), claim_, in_line_since_);
  }

  // Tells those that go on by themselves when another node leads: whoever forwarded the write, and clients that want to
  // know whom to ask.
  void SendAway() {
    const Leadership& leadership = writer_.leadership_;
    if (leadership.IsOwn() || state_ == State::kProposed) return;
    const bool has_leader = leadership.LiveLeader() != paxos::kNoNode;
    const auto goes_on = [has_leader](const Waiter& waiter) {
      return waiter.options.was_forwarded || (waiter.options.no_forwarding && has_leader);
    };
    if (std::none_of(waiters_.begin(), waiters_.end(), goes_on)) return;
    TellThose(leadership.NotLeading(kNotCarriedOut), goes_on);
  }

  // `node` has carried the write out.
  void EndWithResult(NodeId node, std::string bytes) {
    WriteEnd end{.failure = {}, .node = node, .result = {}, .result_bytes = std::move(bytes)};
    // No revision is 0. Without this check, an empty message would count as a success.
    if (!end.result.ParseFromString(end.result_bytes) || end.result.revision() == 0) {
      CHECK(node != writer_.leadership_.self()) << "the state machine's own answer";
      return Fail(OutcomeUnknown(
          StatusCode::kInternal,
          StrCat("n", node.value(), " sent a malformed result; run the same version of decreed on all nodes"),
          kMayHappen));
    }
    if (end.result.refusal() != v1::CommandResult::REFUSAL_NONE) return Fail(RefusalOf(end.result));
    Finish();
    while (waiters_.size() > 1) {
      WriteEnd copy = end;
      Tell(copy, waiters_, waiters_.begin());
    }
    if (!waiters_.empty()) Tell(end, waiters_, waiters_.begin());
  }

 private:
  enum class State { kWaiting, kInLine, kProposed, kForwarded, kEnded };

  // The node that can carry the write out now. If there is none, the write has ended, or waits for one.
  NodeId FindLeader() {
    const Leadership& leadership = writer_.leadership_;
    SendAway();
    const NodeId leader = leadership.IsOwn() ? leadership.self() : leadership.LiveLeader();
    const bool has_leader =
        leader == leadership.self() ? leadership.MayPropose() : writer_.forwarder_.IsConnected(leader);
    if (writer_.is_closing_) {
      Fail(leadership.Closing());
    } else if (waiters_.empty()) {
      Finish();
    } else if (leadership.LacksUsableStore()) {
      // The response would be filled from this node's store.
      Fail(leadership.NoUsableStore(kNotCarriedOut));
    } else if (!has_leader) {
      WaitForLeader();
    } else if (level_ > leadership.Level()) {
      // Nor may it be forwarded: an older leader would carry it out without its guard.
      Fail(leadership.NotUpgraded(level_));
    } else {
      return leader;
    }
    return paxos::kNoNode;
  }

  // ---- In line ----

  bool OnTurn(Time now, bool is_crowded) override {
    const NodeId leader = FindLeader();
    if (leader == paxos::kNoNode || IsDroppedAt(now, is_crowded)) return false;
    if (leader != writer_.leadership_.self()) {
      Forward(leader);
    } else if (work_ > 0) {
      AwaitRoomForWork();  // This node did not lead when the write came.
    } else {
      Propose();
    }
    return state_ == State::kProposed || state_ == State::kForwarded;
  }

  void OnShed() override {
    writer_.counts_.set_shed(writer_.counts_.shed() + 1);
    Shed("this one was queued for longer than --queue-delay");
  }

  static bool IsGone(const Waiter& waiter) {
    return waiter.options.requester != nullptr && waiter.options.requester->IsGone();
  }

  // Ends the write if it would be carried out for nobody.
  bool IsDroppedAt(Time now, bool is_crowded) {
    turn_ = now;
    give_up_at_ = LastDeadline();
    if (std::ranges::all_of(waiters_, IsGone)) {
      RARE_CASE("a write was dropped because its client had gone");
      writer_.counts_.set_abandoned(writer_.counts_.abandoned() + 1);
      Fail(NotExecuted(StatusCode::kCancelled, "the call was cancelled", kNotCarriedOut));
      return true;
    }
    const Duration in_line = now - in_line_since_;
    if (!writer_.service_time_.IsTooLate(give_up_at_ - now, waited_before_ + in_line, is_crowded)) return false;
    RARE_CASE("a write was dropped because its deadline was too near");
    writer_.counts_.set_expired(writer_.counts_.expired() + 1);
    // Otherwise it has waited for a slow slot, and not behind others.
    const bool is_overload = is_crowded || waited_before_ > in_line;
    is_overload ? Shed("this one would not finish before its deadline") : Fail(NoTurnInTime());
    return true;
  }

  void Shed(const char* why) {
    writer_.shed_at_ = writer_.loop_.RoughlyNow();
    Fail(ShedFailure(writer_.leadership_, why));
  }

  // Large requests are held up at their senders, and it would cost much to have them sent again.
  bool IsSmall() const { return Budget::SizeOf(command_->size()) == Budget::Size::kSmall; }

  // ---- At the leader ----

  void AwaitRoomForWork() {
    state_ = State::kWaiting;
    crowded_ = writer_.leadership_.self();
    ticket_ = writer_.work_line_.Enter(client_, work_, [self = shared_from_this()] {
      if (self->IsDroppedAt(self->writer_.loop_.Now(), /*is_crowded=*/false)) return false;
      self->Propose();
      return true;
    });
  }

  void Propose() {
    state_ = State::kProposed;
    waits_since_ = kTimeNever;
    waits_for_disk_ = false;
    writer_.proposed_weight_ += claim_.weight;
    writer_.node_.Propose(
        command_, give_up_at_, [self = shared_from_this()](ProposalEnd end) { self->OnProposalEnd(std::move(end)); },
        needed_, awaits_outcome_);
  }

  void OnProposalEnd(ProposalEnd end) {
    writer_.proposed_weight_ -= claim_.weight;
    if (end.kind == ProposalEnd::Kind::kApplied) CountApplied();
    if (work_ > 0) writer_.work_line_.OnEnded(work_);
    if (waiters_.empty()) return Finish();  // Nobody waits any more.
    switch (end.kind) {
      case ProposalEnd::Kind::kApplied:
        return EndWithResult(writer_.leadership_.self(), std::move(end.answer));
      case ProposalEnd::Kind::kNotLeader:
      case ProposalEnd::Kind::kSuperseded:
        RARE_CASE("a write lost its leader and looks for the next");
        return WaitForLeader();
      case ProposalEnd::Kind::kUnknown:
        return Fail(OutcomeUnknown(
            StatusCode::kUnavailable,
            StrCat(writer_.leadership_.Name(), " lost leadership before the write was confirmed; try another node"),
            kMayHappen));
      case ProposalEnd::Kind::kOverloaded:
        crowded_ = writer_.leadership_.self();
        // A forwarded write waits at the node that forwarded it, not here.
        TellThose(Crowded(), [](const Waiter& waiter) { return waiter.options.was_forwarded; });
        return waiters_.empty() ? Finish() : WaitForLess();
      case ProposalEnd::Kind::kTooLarge:
        return Fail(TooLarge("the request as a whole is too large; see the limits of key and value"));
      case ProposalEnd::Kind::kDiskFull:
        if (needed_ == paxos::Room::kForAll) return Fail(writer_.leadership_.DiskFull(needed_));
        // The store may just be merging, which gives more back than it takes.
        waits_for_disk_ = true;
        return WaitForLess();
      case ProposalEnd::Kind::kAlarm:
        return Fail(writer_.leadership_.Alarm());
      case ProposalEnd::Kind::kDeadline:
        return FailLate(NoTurnInTime());
    }
  }

  void CountApplied() {
    v1::WriteCounts& counts = writer_.counts_;
    counts.set_proposed(counts.proposed() + 1);
    if (waiters_.empty()) counts.set_late(counts.late() + 1);
    NoteServiceTime();
  }

  void NoteServiceTime() {
    if (!writer_.service_time_.IsNoted(turn_)) writer_.service_time_.Note(turn_, writer_.loop_.Now());
  }

  // ---- Elsewhere ----

  void Forward(NodeId leader) {
    state_ = State::kForwarded;
    forwarded_to_ = leader;
    waits_for_disk_ = false;
    number_ = writer_.forwarder_.Forward(
        leader, command_, give_up_at_,
        [self = shared_from_this()](ForwardEnd end) { self->OnForwarded(std::move(end)); }, Forwarder::Kind::kCommand,
        {.origin = claim_.origin, .may_be_shed = claim_.may_be_shed, .awaits_outcome = awaits_outcome_});
  }

  void OnForwarded(ForwardEnd end) {
    switch (end.kind) {
      case ForwardEnd::Kind::kResult:
        NoteServiceTime();
        return EndWithResult(forwarded_to_, std::move(end.result));
      case ForwardEnd::Kind::kFailure:
        return OnForwardFailed(std::move(end.failure));
      case ForwardEnd::Kind::kNotSent:
        return WaitForLeader();
      case ForwardEnd::Kind::kLost:
        return OnForwardLost();
    }
  }

  void OnForwardFailed(Failure failure) {
    const bool was_not_executed = failure.detail.outcome() == v1::ErrorDetail::OUTCOME_NOT_EXECUTED;
    if (failure.code == StatusCode::kUnavailable && was_not_executed) {
      RARE_CASE("a forwarded write reached a node that does not lead");
      return WaitForLeader();
    }
    // A failure with a reason is a verdict, which another attempt would not change, or not soon.
    const bool has_reason = failure.detail.reason() != v1::ErrorDetail::REASON_UNSPECIFIED;
    if (failure.code == StatusCode::kResourceExhausted && was_not_executed && !has_reason) {
      crowded_ = forwarded_to_;
      return WaitForLess();
    }
    if (failure.code != StatusCode::kDeadlineExceeded) return Fail(std::move(failure));
    was_lost_sight_of_ = was_lost_sight_of_ || !was_not_executed;
    FailLate(std::move(failure));
  }

  void OnForwardLost() {
    // This node cannot know whether the leader has carried it out, but its session does.
    if (InSession() || IsPlanted(PlantedBug::kLostWriteResent)) {
      RARE_CASE("a forwarded write of a session was lost sight of and is sent again");
      was_lost_sight_of_ = !IsPlanted(PlantedBug::kLostWriteForgotten);
      return WaitForLeader();
    }
    Fail(OutcomeUnknown(
        StatusCode::kUnavailable,
        StrCat("n", forwarded_to_.value(),
               ", to which the write was forwarded, became unreachable or lost leadership before it responded"),
        kMayHappen));
  }

  Failure Crowded() const {
    return Overloaded(StrCat("too many writes are waiting at n", crowded_.value()), kNotCarriedOut);
  }

  void WaitForLess() {
    RARE_CASE("a write waits because too many do");
    state_ = State::kWaiting;
    writer_.TryLater(shared_from_this());
  }

  void WaitForLeader() {
    state_ = State::kWaiting;
    crowded_ = paxos::kNoNode;
    waits_for_disk_ = false;
    const Time now = writer_.loop_.Now();
    waits_since_ = std::min(waits_since_, now);
    const bool has_waited = now - waits_since_ >= writer_.room_.patience();
    const auto waits = [](const Waiter& waiter) { return waiter.options.waits_for_leader && !IsGone(waiter); };
    const bool keeps_waiting = std::ranges::any_of(waiters_, waits) && !writer_.node_.replica().is_halted();
    if (!keeps_waiting && (has_waited || !writer_.leadership_.MayHelpSoon())) {
      return Fail(writer_.leadership_.NoLeader(kNotCarriedOut));
    }
    writer_.room_.Enter([self = shared_from_this()] { self->Try(); });
  }

  // ---- Those who wait ----

  void OnDeadline(std::list<Waiter>::iterator waiter) {
    const std::shared_ptr<Write> keep = shared_from_this();
    if (waiters_.size() == 1 && state_ == State::kForwarded && !writer_.forwarder_.Withdraw(number_)) {
      state_ = State::kWaiting;
    }
    if (waiters_.size() == 1 && state_ == State::kInLine) writer_.counts_.set_expired(writer_.counts_.expired() + 1);
    const Failure failure = TimedOut();
    // A proposal cannot be withdrawn, and a repeat that comes meanwhile is told how it ends.
    if (waiters_.size() == 1 && state_ != State::kProposed) Finish();
    TellThat(failure, waiters_, waiter);
  }

  Failure TimedOut() const {
    const std::string name = writer_.leadership_.Name();
    switch (state_) {
      case State::kProposed:
        return OutcomeUnknown(StatusCode::kDeadlineExceeded,
                              StrCat("no quorum has confirmed the write to ", name, " before the deadline"),
                              kMayHappen);
      case State::kForwarded:
        return OutcomeUnknown(StatusCode::kDeadlineExceeded,
                              StrCat("n", forwarded_to_.value(), ", to which ", name,
                                     " forwarded the write, did not respond before the deadline"),
                              kMayHappen);
      case State::kInLine:
        return NoTurnInTime();
      case State::kWaiting:
        if (waits_for_disk_) return writer_.leadership_.DiskFull(needed_);
        if (crowded_ != paxos::kNoNode) return Crowded();
        break;
      case State::kEnded:
        break;
    }
    return writer_.leadership_.NoLeader(kNotCarriedOut);
  }

  Failure NoTurnInTime() const {
    const Leadership& leadership = writer_.leadership_;
    if (waits_for_disk_) return leadership.DiskFull(needed_);
    return NotExecuted(StatusCode::kDeadlineExceeded,
                       StrCat("the deadline passed before ", leadership.Name(), " could ",
                              leadership.IsOwn() ? "propose" : "forward", " the write"),
                       kNotCarriedOut);
  }

  Time LastDeadline() const {
    Time last = Time::min();
    for (const Waiter& waiter : waiters_) last = std::max(last, waiter.answer_by);
    return last;
  }

  template <typename Predicate>
  void TellThose(const Failure& failure, Predicate is_meant) {
    // First set apart, because others may join while these are told.
    std::list<Waiter> told;
    for (auto next = waiters_.begin(); next != waiters_.end();) {
      const auto waiter = next++;
      if (is_meant(*waiter)) told.splice(told.end(), waiters_, waiter);
    }
    while (!told.empty()) TellThat(failure, told, told.begin());
  }
  void TellThat(Failure failure, std::list<Waiter>& waiters, std::list<Waiter>::iterator waiter) {
    WriteEnd end{.failure = Complete(std::move(failure))};
    Tell(end, waiters, waiter);
  }
  void Tell(WriteEnd& end, std::list<Waiter>& waiters, std::list<Waiter>::iterator waiter) {
    waiter->deadline->Cancel();
    // Not destroyed here, because its own timer may be running this.
    writer_.ended_.splice(writer_.ended_.end(), waiters, waiter);
    // Releases the call, even if something still refers to the write.
    const OnEnd done = std::exchange(waiter->done, nullptr);
    if (turn_ != Time()) end.dispatched = turn_;
    done(end);
  }

  // ---- The end ----

  void Fail(const Failure& failure) {
    Finish();
    while (!waiters_.empty()) TellThat(failure, waiters_, waiters_.begin());
  }

  // Ends an attempt whose time was up at `give_up_at_`. Callers that have joined since go on.
  void FailLate(const Failure& failure) {
    state_ = State::kWaiting;
    TellThose(failure, [this](const Waiter& waiter) { return waiter.answer_by <= give_up_at_; });
    Try();
  }

  Failure Complete(Failure failure) const {
    if (was_lost_sight_of_ && !IsVerdict(failure)) BecomeUnknown(failure);
    const bool was_not_executed = failure.detail.outcome() == v1::ErrorDetail::OUTCOME_NOT_EXECUTED;
    failure.detail.set_safe_to_retry(was_not_executed || InSession());
    return writer_.leadership_.WithLeader(std::move(failure));
  }

  bool InSession() const { return id_.first != 0; }

  // Computed once, so that small requests with the number of a large one cost little.
  uint64_t Hash() {
    if (!hash_.has_value()) {
      std::optional<v1::Command> command = kv::ParseCommand(*command_);
      CHECK(command.has_value()) << "a command of our own making";
      hash_ = kv::RequestHash(*command);
    }
    return *hash_;
  }

  // From here on no copy can join.
  void Finish() {
    CHECK(state_ != State::kEnded) << "a write ends twice";
    state_ = State::kEnded;
    writer_.Forget(*this);
    writer_.line_.Leave(*this);
    if (work_ > 0) writer_.work_line_.Withdraw(client_, ticket_);
  }

  Writer& writer_;
  const std::shared_ptr<const std::string> command_;
  const RequestId id_;
  const paxos::Room needed_;  // on the disks of a quorum
  const uint32_t level_;      // that the cluster must have
  const bool skips_queue_;    // so that overload does not expire leases
  const size_t work_;         // that it may cause beyond its size
  const std::string client_;  // whose turn it takes, if there is such work
  const WriteLine::Claim claim_;
  const Duration waited_before_;  // it was admitted
  const bool awaits_outcome_;     // also from a former leader
  FairLine::Ticket ticket_ = 0;
  std::optional<uint64_t> hash_;  // of the request
  std::list<Waiter> waiters_;

  State state_ = State::kWaiting;
  Time in_line_since_;             // of the latest attempt
  Time turn_;                      // of the latest attempt
  Time give_up_at_;                // of the latest attempt
  Time waits_since_ = kTimeNever;  // since when it has waited for a leader
  NodeId forwarded_to_;
  uint64_t number_ = 0;             // the forwarder's number for it
  NodeId crowded_;                  // the node that had no room for the latest attempt
  bool waits_for_disk_ = false;     // the latest attempt has found it full
  bool was_lost_sight_of_ = false;  // a copy was forwarded, and its outcome is unknown
};

Writer::Writer(Scheduler& loop, paxos::Node& node, const kv::StateMachine& machine, const Leadership& leadership,
               WaitingRoom& room, Forwarder& forwarder, Duration queue_delay)
    : loop_(loop),
      node_(node),
      machine_(machine),
      leadership_(leadership),
      room_(room),
      forwarder_(forwarder),
      give_up_timer_(loop.timers(), [this] { forwarder_.GiveUpAllBut(leadership_.Leader()); }),
      try_timer_(loop.timers(),
                 [this] {
                   for (const std::shared_ptr<Write>& write : std::exchange(to_try_, {})) write->Try();
                 }),
      line_(queue_delay),
      work_line_(kv::kWorkMax) {
  node_.DrawCommandsFrom(this);
}

bool Writer::HasCommands() const {
  return line_.size() > 0 && proposed_weight_ < kSlotsUnappliedMax * node_.batch_bytes_max();
}

void Writer::Supply(size_t bytes) { line_.Serve({.weight = bytes}, loop_.Now()); }

void Writer::ForwardSome() {
  if (line_.size() == 0 || leadership_.IsOwn()) return;
  const Forwarder::Room room = forwarder_.RoomAt(leadership_.LiveLeader());
  if (room.writes > 0 && room.bytes > 0) line_.Serve({.weight = room.bytes, .jobs = room.writes}, loop_.Now());
}

void Writer::AfterTurn() {
  ForwardSome();
  line_.Shed(loop_.RoughlyNow());
  ended_.clear();
}

void Writer::Close() {
  is_closing_ = true;
  line_.Serve({}, loop_.Now());
}

v1::WriteCounts Writer::Counts() const {
  v1::WriteCounts counts = counts_;
  counts.set_waiting(line_.size());
  return counts;
}

bool Writer::IsOverloaded() const { return loop_.Now() < shed_at_ + kTellOverloadFor; }

std::optional<Failure> Writer::ShedUnread() {
  if (loop_.RoughlyNow() >= shed_at_ + kShedUnreadFor) return std::nullopt;
  counts_.set_shed(counts_.shed() + 1);
  return ShedFailure(leadership_,
                     "this large one was rejected unread, because its connection has another call in flight");
}

void Writer::TryLater(std::shared_ptr<Write> write) {
  to_try_.push_back(std::move(write));
  if (!try_timer_.is_set()) try_timer_.Set(loop_.Now() + kTryAgainAfter);
}

void Writer::Start(v1::Command& command, const std::string& caller, const WriteOptions& options, OnEnd done) {
  const RequestId id(command.session(), command.number());
  const bool may_come_again = command.session() != 0 && kv::DoesSomethingToKeys(command);
  const auto found = may_come_again ? under_way_.find(id) : under_way_.end();
  if (found != under_way_.end() && found->second->IsCopiedBy(command)) {
    RARE_CASE("a repeated write waits for the copy that is under way");
    found->second->Join(options, std::move(done));
    return found->second->SendAway();
  }
  const auto write = std::make_shared<Write>(*this, command, caller, options);
  write->Join(options, std::move(done));
  // A follower's table may lag behind, for example behind the end of the session.
  if (leadership_.IsOwn()) {
    if (std::optional<std::string> answer = machine_.AnswerTo(command)) {
      RARE_CASE("a repeated write is answered out of its session's table");
      return write->EndWithResult(leadership_.self(), *std::move(answer));
    }
  }
  // If another request of the session has the same number, the state machine will say so.
  if (may_come_again) under_way_.try_emplace(id, write.get());
  write->Try();
}

void Writer::Forget(const Write& write) {
  const auto found = under_way_.find(write.id());
  if (found != under_way_.end() && found->second == &write) under_way_.erase(found);
}

void Writer::OnLeadershipChanged() {
  if (forwarder_.outstanding() > 0) give_up_timer_.Set(loop_.Now() + kForwardGrace);
}

}  // namespace decree::rpc
