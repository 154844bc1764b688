// The part of Replica that deals with who belongs to the cluster (rule 9).

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include <glog/logging.h>

#include "paxos/base/rare_case.h"
#include "paxos/core/replica.h"

namespace decree::paxos {
namespace {

// A node that was removed may go on for so long for the clients that it has.
constexpr Duration kFarewell = std::chrono::minutes(1);
// Members tell their version once a second. One that has fallen silent may have died of it, and have to go back.
constexpr Duration kVersionKnownFor = Seconds(5);

}  // namespace

Status Replica::ChangeMembers(const MemberChange& change, bool accepts_risk, Time now, Output& out) {
  BeginInput(now, out);
  const Status status = TryToChange(change, accepts_risk, now, out);
  EndInput(now, out);
  return status;
}

Status Replica::CheckChange(const MemberChange& change, bool accepts_risk, Time now) const {
  if (!leadership_ || proposer_.is_closed()) return absl::UnavailableError("this node is not the leader");
  ASSIGN_OR_RETURN(const Configuration next, ConfigurationAfter(change));
  return next == configuration_ ? OkStatus() : CheckReady(next, accepts_risk, now);
}

Status Replica::TryToChange(const MemberChange& change, bool accepts_risk, Time now, Output& out) {
  if (!leadership_ || proposer_.is_closed()) return absl::UnavailableError("this node is not the leader");
  if (!proposer_.HasRecovered()) return absl::UnavailableError("another membership change is in progress");
  ASSIGN_OR_RETURN(Configuration next, ConfigurationAfter(change));
  if (!IsConfigurationSettled()) {
    // Each node notes what it knows to be chosen beside the next slot that it writes.
    if (proposer_.slots_in_flight() == 0) proposer_.ProposeNoOp();
    return absl::UnavailableError("the last membership change has not reached all members yet");
  }
  if (next == configuration_) return OkStatus();
  RETURN_IF_ERROR(CheckReady(next, accepts_risk, now));
  if (!next.IsVoter(self_.node)) {
    leadership_->BeginTransfer(kNoNode, now);
    proposer_.Close(out);
    return absl::UnavailableError("the leader is transferring leadership before its removal");
  }
  if (next.cluster_id == 0) next.cluster_id = meeting_.ClusterId();
  LOG(INFO) << "n" << self_.node << " proposes a membership change: " << next << " before: " << configuration_;
  proposer_.ProposeConfiguration(next, now);
  return absl::UnavailableError("the change is waiting for a quorum");
}

StatusOr<Configuration> Replica::ConfigurationAfter(const MemberChange& change) const {
  if (const auto* const raise = std::get_if<RaiseLevel>(&change)) RETURN_IF_ERROR(CheckSpoken(raise->level.number));
  return After(change, configuration_);
}

Status Replica::CheckSpoken(uint32_t level) const {
  for (const Member& member : configuration_.members) {
    if (member.id == self_.node) continue;
    const auto found = held_.find(member.id);
    if (found == held_.end() || last_input_ - found->second.heard > kVersionKnownFor) {
      return absl::FailedPreconditionError(
          StrCat("n", member.id.value(), " is unreachable, so its version is unknown. Start or remove it"));
    }
    if (found->second.speaks == level) continue;
    return absl::FailedPreconditionError(StrCat("n", (found->second.speaks < level ? member.id : self_.node).value(),
                                                " still runs an older version than other members. Upgrade it first"));
  }
  return OkStatus();
}

void Replica::RaiseLevelInTime(Time now, Output& out) {
  const bool speaks_more = options_.speaks.number > configuration_.level.number;
  if (!leadership_ || !speaks_more || !CheckSpoken(options_.speaks.number).ok()) {
    more_spoken_since_ = kTimeNever;
    return;
  }
  more_spoken_since_ = std::min(more_spoken_since_, now);
  if (options_.raise_level_after == Duration::zero() || now < more_spoken_since_ + options_.raise_level_after) return;
  // If it cannot be now, it can be later.
  static_cast<void>(TryToChange(RaiseLevel{options_.speaks}, /*accepts_risk=*/true, now, out));
}

Status Replica::CheckReady(const Configuration& next, bool accepts_risk, Time now) const {
  const Status status = CheckReachableQuorum(next, accepts_risk, now);
  if (status.ok() || leadership_->KnowsWhoIsReachable(configuration_, now)) return status;
  return absl::UnavailableError("the new leader has not heard from all members yet");
}

Status Replica::CheckReachableQuorum(const Configuration& next, bool accepts_risk, Time now) const {
  if (!next.IsVoter(self_.node) && leadership_->Heir(configuration_, now) == kNoNode) {
    return absl::FailedPreconditionError(StrCat(
        "n", self_.node.value(),
        " is the leader, and no other voting member is available to take over. First start one, or promote a learner"));
  }
  for (const Member& member : next.members) {
    // The operator may have stopped it to downgrade it.
    if (next.level.number > configuration_.level.number && !leadership_->IsReady(member.id, kNoSlot, now)) {
      return absl::FailedPreconditionError(StrCat(
          "n", member.id.value(), " is unreachable, and may come back with an older version. Start or remove it"));
    }
  }
  const uint32_t needed = std::max(next.q1, next.q2);
  const std::string quorum = StrCat("a quorum would need ", needed, " of ", next.VoterCount(), " voters");
  uint32_t ready = 0;
  bool are_the_same = next.VoterCount() == configuration_.VoterCount();
  std::string missing;
  for (const Member& member : next.members) {
    if (!member.voter) continue;
    const bool is_new = !configuration_.IsVoter(member.id);
    if (leadership_->IsReady(member.id, acceptor_.dropped_index(), now)) {
      ++ready;
    } else if (is_new) {
      return absl::FailedPreconditionError(
          StrCat("n", member.id.value(),
                 " is unreachable or has not caught up yet; it can be promoted once it has caught up"));
    } else {
      missing += StrCat(missing.empty() ? "n" : ", n", member.id.value());
    }
    are_the_same &= !is_new;
  }
  if (are_the_same) return OkStatus();
  if (ready < needed) {
    return absl::FailedPreconditionError(StrCat("the change would stop the cluster: ", quorum, ", and only ", ready,
                                                " are available. First start or replace ", missing));
  }
  const bool is_growing = next.VoterCount() > configuration_.VoterCount();
  if (ready > needed || is_growing || accepts_risk) return OkStatus();
  const auto learner =
      std::find_if(next.members.begin(), next.members.end(), [](const Member& member) { return !member.voter; });
  const std::string remedy = learner == next.members.end()
                                 ? "Add a member first"
                                 : StrCat("Wait until n", learner->id.value(), " is a voting member");
  return absl::FailedPreconditionError(StrCat("after this change the cluster would tolerate no failure: ", quorum,
                                              ", and exactly that many are available. ", remedy,
                                              ", or accept that risk (`--accept-risk`)"));
}

bool Replica::IsConfigurationSettled() const {
  if (configured_at_ == kNoSlot) return true;
  // Whoever has left may hear of no later slot any more, but the others say how far they are.
  const auto is_beyond = [this](const auto& item) { return item.second.applied > configured_at_; };
  if (chosen_index() <= configured_at_ && std::none_of(held_.begin(), held_.end(), is_beyond)) return false;
  const auto knows = [&](const Member& member) {
    const Slot held = member.id == self_.node ? learner_.held() : HeldBy(member.id);
    return member.voter && held >= configured_at_;
  };
  const auto knowing = std::count_if(configuration_.members.begin(), configuration_.members.end(), knows);
  return static_cast<uint32_t>(knowing) >= configuration_.LeaseQuorum();
}

std::optional<Rejection> Replica::WhyRefused(NodeId node, Life life) const {
  if (copies().IsRefused(node, life)) return Rejection{Rejection::Reason::kOldDirectory, CopyWatch::Refusal(node)};
  // Its successor may be where this node looks for it, so that it hears nothing else from here.
  const bool had_time = last_input_ - configured_since_ > kFarewell;
  if (!had_time || !configuration_.IsFormer(node) || !IsConfigurationSettled()) return std::nullopt;
  return Rejection{Rejection::Reason::kRemoved, RemovalNotice(node)};
}

bool Replica::MayGoOnUnder(const Configuration& configuration, Time now, Output& out) {
  const Member* const self = configuration.Find(self_.node);
  if (self != nullptr && self->incarnation != self_.incarnation) {
    integrity_.Halt(StrCat("the cluster's configuration names another data directory for n", self_.node.value(),
                           ": this one was reformatted, and must not reuse the id; run `decreed join --replace`"));
  } else if (configuration.level.number > options_.speaks.number) {
    integrity_.Exit(std::string(NeedsNewerVersion(configuration.level).message()));
  }
  StopIfHalted(now, out);
  return !is_halted();
}

void Replica::TakeConfiguration(Slot slot, const Entry& entry, Time now, Output& out) {
  StatusOr<Configuration> configuration = Configuration::Decode(entry.payload);
  CHECK(configuration.ok()) << configuration.status();  // The acceptor votes for no other.
  LOG(INFO) << "n" << self_.node << ": the members are: " << *configuration << " slot=" << slot;
  if (!MayGoOnUnder(*configuration, now, out)) return;
  // Whoever leaves with it hears so from the leader for the last time.
  if (leadership_) SendHeartbeat(now);
  configuration_ = *std::move(configuration);
  configured_at_ = slot;
  configured_since_ = now;
  if (role() != Role::kFollower && !configuration_.IsVoter(self_.node)) {
    RARE_CASE("a node that stood or led found that it has no vote any more");
    return StepDown("no_vote", now, out);
  }
  proposer_.OnConfiguration(configuration_, chosen_index(), acceptor_, log_time_, now, outbox_);
  if (!leadership_ || proposer_.state() == Proposer::State::kProposing) return;
  // Nothing is in flight behind a change of configuration, so a transfer need not wait any longer.
  if (leadership_->IsTransferring()) return HandOver(now, out);
  ForgetLeader("new_configuration", out);
  EndLeading();
  candidature_ = {.reason = "new_configuration"};
}

}  // namespace decree::paxos
