#include "paxos/core/leader/reads.h"

#include <utility>
#include <variant>

#include "paxos/base/planted_bug.h"
#include "paxos/base/rare_case.h"

namespace decree::paxos {
namespace {

constexpr size_t kUnechoedMax = 1024;

bool IsOwn(const Reader& reader) { return std::holds_alternative<ReadId>(reader); }

}  // namespace

Reads::Reads(const Options& options)
    : waiting_max_(options.pending_reads_max), patience_(options.election_timeout_min), asked_(options.distant_from) {}

bool Reads::IsFull() const { return waiting() >= waiting_max_; }

void Reads::Refuse(const Reader& reader, RefusedRead::Reason reason, Outbox& outbox, Output& out) {
  if (const ReadId* const id = std::get_if<ReadId>(&reader)) {
    out.refused_reads.push_back({.id = *id, .reason = reason});
    return;
  }
  const RemoteRead& remote = std::get<RemoteRead>(reader);
  outbox.Send(remote.from, remote.life,
              ReadIndexAnswer{.request = remote.request, .served = false, .index = {}, .ballot = {}});
}

void Reads::Serve(const Reader& reader, Slot index, Ballot ballot, ReadProof given, Outbox& outbox, Output& out) {
  if (const ReadId* const id = std::get_if<ReadId>(&reader)) {
    out.reads.push_back({.id = *id, .slot = index});
    return;
  }
  if (const RemoteStamp* const stamp = std::get_if<RemoteStamp>(&reader)) {
    return outbox.Send(stamp->from, stamp->life, StampEcho{.stamp = stamp->stamp, .index = index, .ballot = ballot});
  }
  const RemoteRead& remote = std::get<RemoteRead>(reader);
  outbox.Send(
      remote.from, remote.life,
      ReadIndexAnswer{.request = remote.request, .served = true, .index = index, .ballot = ballot, .proof = given});
}

// ---- At a leader ----

void Reads::AddAtLeader(const Reader& reader, ReadProof proof, const LeaderView& leader, Outbox& outbox, Output& out) {
  if (!leader.is_current) {
    RARE_CASE("a read waited for a new leader's recovery");
    early_.emplace_back(reader, proof);
  } else if ((leader.holds_lease && proof == ReadProof::kLeaseOrRound) || IsPlanted(PlantedBug::kReadWithoutLease)) {
    if (IsOwn(reader)) ++counts_.under_lease;
    Serve(reader, leader.chosen_index, leader.ballot, proof, outbox, out);
  } else {
    RARE_CASE("a read took a quorum round");
    // A probe that is already on its way may have been answered before this read began.
    unconfirmed_.Add(reader, leader.chosen_index, leader.last_probe + 1);
  }
}

void Reads::AddStamp(const RemoteStamp& stamp, const LeaderView& leader, Outbox& outbox, Output& out) {
  if (!leader.is_current) return;
  if (leader.holds_lease)
    return Serve(stamp, leader.chosen_index, leader.ballot, ReadProof::kLeaseOrRound, outbox, out);
  if (unechoed_.size() < kUnechoedMax) unechoed_.Add(stamp, leader.chosen_index, leader.last_probe + 1);
}

void Reads::AdvanceAtLeader(const LeaderView& leader, uint64_t confirmed_probe, Outbox& outbox, Output& out) {
  if (leader.is_current) {
    for (const auto& [reader, proof] : std::exchange(early_, {})) AddAtLeader(reader, proof, leader, outbox, out);
  }
  for (UnconfirmedReads* const waiting : {&unconfirmed_, &unechoed_}) {
    for (const UnconfirmedReads::Confirmed& read : waiting->Take(confirmed_probe)) {
      if (IsOwn(read.reader)) ++counts_.by_round;
      Serve(read.reader, read.index, leader.ballot, ReadProof::kRound, outbox, out);
    }
  }
}

void Reads::RefuseAtLeader(Outbox& outbox, Output& out) {
  unechoed_ = {};
  std::vector<Reader> readers;
  for (const auto& [reader, proof] : std::exchange(early_, {})) readers.push_back(reader);
  for (const Reader& reader : unconfirmed_.TakeAll()) readers.push_back(reader);
  for (const Reader& reader : readers) Refuse(reader, RefusedRead::Reason::kLeaderChanged, outbox, out);
}

// ---- At a follower ----

bool Reads::OnAnswer(const ReadIndexAnswer& answer, Time now, Output& out) {
  const std::optional<AskedReads::Round> round = asked_.EndRound(answer, now);
  if (!round.has_value()) return false;
  for (const auto& [id, proof] : round->reads) {
    if (!answer.served) {
      out.refused_reads.push_back({.id = id, .reason = RefusedRead::Reason::kLeaderChanged});
    } else if (answer.proof < proof) {
      out.refused_reads.push_back({.id = id, .reason = RefusedRead::Reason::kLeaderTooOld});
    } else {
      ++counts_.at_leaders_index;
      out.reads.push_back({.id = id, .slot = answer.index});
    }
  }
  // The answer proves as much as an echo.
  if (answer.served) stamps_.Add(round->asked_at, answer.index);
  return true;
}

void Reads::RefuseAsked(RefusedRead::Reason reason, Output& out) {
  for (const auto& [id, proof] : asked_.TakeAll()) out.refused_reads.push_back({.id = id, .reason = reason});
}

Time Reads::AskedUntil() const { return asked_.asked_at().has_value() ? *asked_.asked_at() + patience_ : kTimeNever; }

}  // namespace decree::paxos
