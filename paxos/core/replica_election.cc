// The part of Replica that deals with who leads: polls, standing, leading, following, stepping down, transfer.

#include <algorithm>
#include <utility>

#include <glog/logging.h>

#include "paxos/base/planted_bug.h"
#include "paxos/base/rare_case.h"
#include "paxos/core/protocol/number_check.h"
#include "paxos/core/replica.h"

namespace decree::paxos {
namespace {

// The candidate and then its voters write two copies of the promise each.
constexpr int kPhase1Syncs = 4;

std::string NameOf(NodeId node) { return node == kNoNode ? "none" : StrCat("n", node.value()); }

}  // namespace

// ---- Elections (rule 8) ----

void Replica::StartPoll(Time now, Output& out) {
  // Without a new page or slot for so long: gives up the ballot, and polls again later.
  if (candidature_) return StepDown("phase1_timed_out", now, out);
  ForgetLeader("leader_silent", out);
  election_.Postpone(now);
  if (!may_serve() || !may_vote()) return;
  if (!configuration_.IsVoter(self_.node) || !HasBallotsLeft(out)) return;
  const Poll poll = election_.StartPoll(NextBallot(), chosen_index());
  VLOG(1) << "n" << self_.node << " polls: ballot=" << poll.ballot << " chosen_index=" << poll.chosen_index;
  for (const Member& member : configuration_.members) {
    if (member.voter) outbox_.Send(member.id, Life(), poll);
  }
  contact_.OnAsked(configuration_, now);
}

void Replica::HurryIfSoleVoter(Time now) {
  if (has_hurried_ || leader_ != kNoNode || candidature_ || !may_serve() || !may_vote()) return;
  if (configuration_.VoterCount() != 1 || !configuration_.IsVoter(self_.node)) return;
  has_hurried_ = true;
  election_.StartBy(now + acceptor_.LeaseLeftAgainst(self_.node, now));
}

// A higher ballot would need the same slow syncs again.
void Replica::OnPromiseSyncing(Time now) {
  if (!candidature_ || now - candidature_->since > kPhase1Syncs * options_.StallTimeout()) return;
  election_.OnProgress(now);
  proposer_.OnPromiseSyncing(now);
}

Ballot Replica::NextBallot() const { return {.round = HighestRound() + 1, .node = self_.node}; }

bool Replica::HasBallotsLeft(Output& out) const {
  if (HighestRound() < kRoundMax) return true;
  out.problems.push_back(StrCat("ballot numbers are exhausted at round ", acceptor_.promised().round,
                                ", which only a faulty member can cause. This node cannot become leader"));
  return false;
}

void Replica::OnPoll(const Envelope& envelope, const Poll& poll, Time now) {
  NoteRound(poll.ballot);
  const Duration lease_left = acceptor_.LeaseLeftAgainst(envelope.from, now);
  const char* const reason = WhyNotGranted(poll, lease_left, now);
  VLOG(1) << "n" << self_.node << (reason == nullptr ? " grants" : " refuses") << " n" << envelope.from
          << "'s poll: ballot=" << poll.ballot << " promised=" << acceptor_.promised()
          << " reason=" << (reason == nullptr ? "none" : reason);
  outbox_.Send(envelope.from, envelope.from_life,
               PollAnswer{.poll = poll.poll,
                          .granted = reason == nullptr,
                          .promised = WithinStep(acceptor_.promised(), poll.ballot),
                          .trim_point = acceptor_.trim_point(),
                          .chosen_index = chosen_index(),
                          .lease_left = lease_left});
}

const char* Replica::WhyNotGranted(const Poll& poll, Duration lease_left, Time now) const {
  if (poll.ballot <= acceptor_.promised()) return "higher_ballot_promised";
  if (leadership_ || election_.IsTaken(now)) {
    RARE_CASE("a poll was refused because somebody leads or is about to");
    return "somebody_leads";
  }
  // It would keep everybody waiting while it fetches; whoever has the most is never refused for this.
  if (poll.chosen_index < acceptor_.dropped_index()) {
    RARE_CASE("a poll was refused because the poller is far behind");
    return "poller_far_behind";
  }
  return lease_left > Duration::zero() ? "lease_granted" : nullptr;
}

void Replica::OnPollAnswer(const Envelope& envelope, const PollAnswer& answer, Time now, Output& out) {
  NoteRound(answer.promised);
  if (!election_.IsPolling()) return;
  learner_.OnKnownElsewhere(envelope.from, envelope.from_life, answer.chosen_index, answer.trim_point, now, now);
  if (answer.lease_left > Duration::zero()) election_.TryAgainAfter(answer.lease_left, now);
  // What it lacks, others may no longer be able to tell.
  if (answer.trim_point > chosen_index()) return;
  if (election_.OnAnswer(envelope.from, answer, configuration_)) Stand(Ballot(), now, out);
}

void Replica::OnStandNow(const Envelope& envelope, const StandNow& stand, Time now, Output& out) {
  // A leader has heard its heir lately, so the heir has promised just that ballot.
  if (stand.ballot.node != envelope.from || stand.ballot != acceptor_.promised()) return;
  if (role() != Role::kFollower || !configuration_.IsVoter(self_.node) || !may_serve()) return;
  RARE_CASE("leadership was handed over");
  ForgetLeader("handed_over", out);
  acceptor_.OnWaiver(envelope.from, Waiver{.ballot = stand.ballot});
  const Duration left = acceptor_.LeaseLeftAgainst(self_.node, now);
  if (left == Duration::zero()) return Stand(stand.ballot, now, out);
  RARE_CASE("an heir may not promise itself anything yet");
  election_.TryAgainAfter(left, now);
}

void Replica::Stand(Ballot waived, Time now, Output& out) {
  // The new promise would wait behind the slow write, and another node may be faster.
  if (DiskWait(now) > options_.election_timeout_min || !HasBallotsLeft(out)) return;
  const Ballot ballot = NextBallot();
  NoteRound(ballot);
  election_.StopPolling();
  election_.OnProgress(now);
  if (!waived.IsNone()) predecessor_ = {.node = waived.node, .has_stepped_down = true};
  candidature_ = {.reason = waived.IsNone() ? WhyNewLeader() : "handed_over", .since = now};
  VLOG(1) << "n" << self_.node << " stands: ballot=" << ballot << " reason=" << candidature_->reason;
  leader_ballot_ = ballot;
  proposer_.Start(ballot, waived, chosen_index(), now, outbox_);
}

void Replica::TryToLead(Time now) {
  if (!candidature_ || !proposer_.MayPropose(configuration_, chosen_index())) return;
  proposer_.StartProposing(configuration_, chosen_index(), acceptor_, log_time_, now);
  const Candidature candidature = *std::exchange(candidature_, std::nullopt);
  leadership_.emplace(options_, self_.node, last_probe_, now);
  if (!IsPlanted(PlantedBug::kLeaderTakesValues)) learner_.OnLeading();
  leader_ = self_.node;
  leader_ballot_ = proposer_.ballot();
  leader_reason_ = candidature.reason;
  election_.OnLeading();
  has_hurried_ = false;
  LOG(INFO) << "n" << self_.node << " leads: ballot=" << proposer_.ballot() << " reason=" << candidature.reason
            << " predecessor=" << NameOf(predecessor_.node) << " first_slot=" << chosen_index().Next()
            << " recovery_end=" << proposer_.recovery_end();
  SendHeartbeat(now);
}

// ---- Leading ----

void Replica::SendHeartbeat(Time now) {
  Heartbeat heartbeat = leadership_->NextHeartbeat(proposer_.ballot(), chosen_index(), now);
  heartbeat.probes_disk = DiskWait(now) >= options_.heartbeat;
  for (const Member& member : configuration_.members) {
    outbox_.Send(member.id, Life(), heartbeat);
  }
  contact_.OnAsked(configuration_, now);
}

void Replica::OnHeartbeat(const Envelope& envelope, const Heartbeat& heartbeat, Time now, Output& out) {
  NoteRound(heartbeat.ballot);
  acceptor_.SetDiskDelay(std::max(DiskWait(now), last_write_took_));
  if (!acceptor_.OnHeartbeat(envelope, heartbeat, chosen_index(), configuration_.lease, now, outbox_)) {
    return;
  }
  // A probe can delay the next vote, so a disk is left idle for as long as its last write took.
  const bool is_idle = WritingSince() == kTimeNever &&
                       last_durable_at_ + std::min(last_write_took_, options_.election_timeout_max) <= now;
  if (heartbeat.probes_disk && is_idle && envelope.from != self_.node) integrity_.PersistNotes();
  FollowLeader(envelope, heartbeat.ballot, heartbeat.chosen_index, now, out);
}

void Replica::OnHeartbeatAck(const Envelope& envelope, const HeartbeatAck& ack, Time now, Output& out) {
  if (!leadership_ || ack.ballot != proposer_.ballot()) return;
  const Time before = VLOG_IS_ON(1) ? leadership_->lease().HeldUntil(configuration_) : kTimeNever;
  leadership_->OnHeartbeatAck(envelope.from, ack, now);
  if (before <= now) {
    const Time until = leadership_->lease().HeldUntil(configuration_);
    VLOG_IF(1, until > now) << "n" << self_.node << " holds the leader lease: ballot=" << ack.ballot
                            << " ms=" << ToMilliseconds(until - now);
  }
  proposer_.OnVoterKnows(envelope.from, ack.chosen_index);
  if (!ack.stamp.has_value()) return;
  reads_.AddStamp({.from = envelope.from, .life = envelope.from_life, .stamp = *ack.stamp}, ViewForReads(now), outbox_,
                  out);
}

void Replica::OnWaiver(const Envelope& envelope, const Waiver& waiver, Time now, Output& out) {
  acceptor_.OnWaiver(envelope.from, waiver);
  if (leader_ != envelope.from || waiver.ballot != leader_ballot_) return;
  predecessor_.has_stepped_down = true;
  ForgetLeader("leader_stepped_down", out);
  // It has said itself that it does not lead any more, so there is no timeout to wait for; but an heir
  // goes first. Its Prepare waits for its own promise, and that for a group under way, on a disk much like ours.
  if (role() == Role::kFollower) election_.TryAgainAfter(options_.heartbeat + 2 * last_write_took_, now);
}

void Replica::FollowLeader(const Envelope& envelope, Ballot ballot, Slot chosen_index, Time now, Output& out) {
  const NodeId leader = envelope.from;
  // The acceptor has let the ballot pass, so it is the highest that counts; `leader_ballot_` may be
  // higher, of an attempt to lead that our own acceptor refused.
  if (leader == self_.node) return;
  integrity_.OnAnnounced(ballot, chosen_index, out);
  StopIfHalted(now, out);
  if (is_halted()) return;
  if (role() != Role::kFollower) StepDown("higher_ballot", now, out);
  if (leader_ != leader || leader_ballot_ != ballot) {
    leader_reason_ = leader_ != kNoNode ? "higher_ballot" : WhyNewLeader();
    LOG(INFO) << "n" << self_.node << " follows n" << leader << ": ballot=" << ballot << " reason=" << leader_reason_
              << " predecessor=" << NameOf(predecessor_.node);
    LoseLeader(out);
    leader_ = leader;
    leader_ballot_ = ballot;
    predecessor_ = {.node = leader};
  }
  election_.OnLeaderHeard(now);
  learner_.OnAnnounced(leader, envelope.from_life, ballot, chosen_index, now);
}

const char* Replica::WhyNewLeader() const {
  if (predecessor_.node == kNoNode) return "no_leader";
  return predecessor_.has_stepped_down ? "leader_stepped_down" : "leader_silent";
}

void Replica::ForgetLeader(const char* reason, Output& out) {
  if (FollowsAnother()) {
    LOG(INFO) << "n" << self_.node << " has no leader: reason=" << reason << " predecessor=" << NameOf(leader_)
              << " ballot=" << leader_ballot_;
  }
  LoseLeader(out);
}

void Replica::LoseLeader(Output& out) {
  leader_ = kNoNode;
  election_.ForgetLeader();
  reads_.RefuseAsked(RefusedRead::Reason::kLeaderChanged, out);
}

void Replica::CheckQuorum(Time now, Output& out) {
  if (!leadership_) return;
  if (leadership_->IsOutpaced(configuration_, DiskWait(now), now)) return StepDown("disk_stuck", now, out);
  if (leadership_->IsQuorumSilent(configuration_, now)) {
    RARE_CASE("a leader stepped down because its quorum was silent");
    return StepDown("quorum_silent", now, out);
  }
  LeaveToOneWithRoom(now, out);
}

void Replica::LeaveToOneWithRoom(Time now, Output& out) {
  if (leadership_->IsTransferring()) return;
  const NodeId heir = leadership_->HeirWithRoom(configuration_, acceptor_.dropped_index(), now);
  if (heir == kNoNode) return;
  RARE_CASE("a leader short of room on its disk handed over to another");
  LOG(WARNING) << "n" << self_.node << " transfers leadership to n" << heir << ", whose disk has free space";
  leadership_->BeginTransfer(heir, now);
  proposer_.Close(out);
}

bool Replica::IsLeaderSilent(Time now) const {
  if (leader_ == kNoNode || leader_ == self_.node) return false;
  return now - election_.leader_heard() > options_.HeardFor();
}

Time Replica::WritingSince() const { return std::max(outbox_.OldestPending().value_or(kTimeNever), last_durable_at_); }

Duration Replica::DiskWait(Time now) const { return now - std::min({now, WritingSince(), unapplied_since_}); }

// ---- Ceasing to lead ----

TransferResult Replica::TransferLeadership(NodeId heir, Time now, Output& out) {
  BeginInput(now, out);
  const TransferResult result = CheckHeir(heir, now);
  if (result == TransferResult::kBegun) {
    leadership_->BeginTransfer(heir, now);
    proposer_.Close(out);
  }
  EndInput(now, out);
  return result;
}

TransferResult Replica::CheckHeir(NodeId heir, Time now) const {
  if (!leadership_) return TransferResult::kNotLeader;
  if (heir == kNoNode) return configuration_.VoterCount() > 1 ? TransferResult::kBegun : TransferResult::kNoOther;
  return leadership_->CheckHeir(heir, configuration_, acceptor_.dropped_index(), now);
}

void Replica::FinishTransfer(Time now, Output& out) {
  if (leadership_ && leadership_->IsTransferDue(configuration_, proposer_.slots_in_flight(), now)) HandOver(now, out);
}

void Replica::HandOver(Time now, Output& out) {
  const NodeId heir = leadership_->Heir(configuration_, now);
  const Ballot ballot = proposer_.ballot();
  StepDown("transfer", now, out);
  if (heir != kNoNode) outbox_.Send(heir, Life(), StandNow{.ballot = ballot});
}

void Replica::StepDown(const char* reason, Time now, Output& out) {
  const Ballot ballot = proposer_.ballot();
  const bool led = leadership_.has_value();
  if (led) {
    LOG(INFO) << "n" << self_.node << " steps down: ballot=" << ballot << " reason=" << reason;
    EndLeading();
    predecessor_ = {.node = self_.node, .has_stepped_down = true};
    for (const Member& member : configuration_.members) {
      outbox_.Send(member.id, Life(), Waiver{.ballot = ballot});
    }
  } else {
    VLOG(1) << "n" << self_.node << " gives up: ballot=" << ballot << " reason=" << reason;
    candidature_.reset();
  }
  proposer_.Stop(out);
  learner_.OnFollowing(now);
  reads_.RefuseAtLeader(outbox_, out);
  if (leader_ == self_.node) leader_ = kNoNode;
  led ? election_.Postpone(now) : election_.OnGaveUp(now);
}

void Replica::EndLeading() {
  last_probe_ = leadership_->lease().last_probe();
  leadership_.reset();
  CHECK(LeaseUntil() == Time::min()) << "rule 7: a lease outlives the leadership that holds it";
}

void Replica::NoteRound(Ballot ballot) { highest_round_ = std::max(highest_round_, ballot.round); }

}  // namespace decree::paxos
