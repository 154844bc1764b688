// The part of Replica that deals with reads: when they may be served, and how old the state is at most.

#include <optional>

#include "paxos/base/planted_bug.h"
#include "paxos/core/replica.h"

namespace decree::paxos {

void Replica::Read(ReadId id, Time now, Output& out, ReadProof proof) {
  BeginInput(now, out);
  if (!has_good_state()) {
    reads_.Refuse(id, RefusedRead::Reason::kNoLeader, outbox_, out);
  } else if (reads_.IsFull()) {
    reads_.Refuse(id, RefusedRead::Reason::kOverloaded, outbox_, out);
  } else if (leadership_) {
    reads_.AddAtLeader(id, proof, ViewForReads(now), outbox_, out);
  } else if (leader_ != kNoNode) {
    reads_.Ask(id, proof);
  } else {
    reads_.Refuse(id, RefusedRead::Reason::kNoLeader, outbox_, out);
  }
  EndInput(now, out);
}

void Replica::OnReadIndexRequest(const Envelope& envelope, const ReadIndexRequest& request, Time now, Output& out) {
  const RemoteRead reader{.from = envelope.from, .life = envelope.from_life, .request = request.request};
  if (leadership_ && !reads_.IsFull()) {
    reads_.AddAtLeader(reader, request.proof, ViewForReads(now), outbox_, out);
  } else {
    reads_.Refuse(reader, RefusedRead::Reason::kLeaderChanged, outbox_, out);
  }
}

void Replica::OnReadIndexAnswer(const Envelope& envelope, const ReadIndexAnswer& answer, Time now, Output& out) {
  if (reads_.OnAnswer(answer, now, out) && answer.served) OnIndexTold(envelope, answer.ballot, answer.index, now);
}

void Replica::OnEcho(const Envelope& envelope, const StampEcho& echo, Time now) {
  // Only this process's clock gives a stamp its meaning.
  if (envelope.to_life != self_.life || echo.stamp < started_ || echo.stamp > now) return;
  reads_.stamps().Add(IsPlanted(PlantedBug::kStampedLate) ? now : echo.stamp, echo.index);
  if (envelope.from != self_.node) OnIndexTold(envelope, echo.ballot, echo.index, now);
}

void Replica::OnIndexTold(const Envelope& envelope, Ballot ballot, Slot index, Time now) {
  // A leader speaks for its own ballot only, so this says nothing of another one that is followed by now.
  if (leader_ != envelope.from || leader_ballot_ != ballot) return;
  learner_.OnAnnounced(envelope.from, envelope.from_life, ballot, index, now);
}

std::optional<Duration> Replica::Staleness(Time now) const {
  const std::optional<Time> stamp = reads_.stamps().NewestFor(applied_);
  if (!stamp.has_value()) return std::nullopt;
  return configuration_.WithDrift(now - *stamp);
}

bool Replica::MayServeReads() const {
  if (!leadership_) return false;
  if (IsPlanted(PlantedBug::kReadBeforeRecovery)) return true;
  return proposer_.HasRecovered() && applied_ >= proposer_.recovery_end();
}

LeaderView Replica::ViewForReads(Time now) const {
  return {.ballot = proposer_.ballot(),
          .chosen_index = chosen_index(),
          .is_current = MayServeReads(),
          .holds_lease = LeaseLeft(now) > Duration::zero(),
          .last_probe = leadership_->lease().last_probe()};
}

void Replica::ServeReads(Time now, Output& out) {
  if (!leadership_ || !reads_.AnyAtLeader()) return;
  reads_.AdvanceAtLeader(ViewForReads(now), leadership_->lease().ConfirmedProbe(configuration_), outbox_, out);
}

}  // namespace decree::paxos
