#include "paxos/core/learner/learner.h"

#include <algorithm>

#include <glog/logging.h>

#include "paxos/base/planted_bug.h"
#include "paxos/base/rare_case.h"

namespace decree::paxos {

Learner::Learner(const Options& options, const RecoveredState& recovered, Acceptor& acceptor)
    : options_(options),
      acceptor_(acceptor),
      chosen_index_(recovered.chosen_index),
      emitted_(recovered.applied),
      held_(recovered.chosen_index),
      has_state_(recovered.has_state),
      catch_up_(options, recovered.chosen_index),
      snapshot_(options) {
  CHECK_LE(recovered.dropped_index, recovered.applied);
  CHECK_LE(recovered.applied, recovered.chosen_index);
}

void Learner::OnAnnounced(NodeId leader, Life life, Ballot ballot, Slot chosen_index, Time now) {
  if (ballot > announced_ballot_) {
    announced_ballot_ = ballot;
    announced_ = chosen_index;
  } else if (ballot == announced_ballot_) {
    announced_ = std::max(announced_, chosen_index);
  }
  catch_up_.Prefer(leader);
  // The Accept that closes the gap may just be on its way.
  OnKnownElsewhere(leader, life, chosen_index, kNoSlot, now, now + options_.gap_patience);
}

void Learner::OnKnownElsewhere(NodeId peer, Life life, Slot chosen_index, Slot trim_point, Time now, Time fetch_at) {
  catch_up_.OnNamed(peer, life, chosen_index, trim_point, now);
  if (chosen_index > chosen_index_) catch_up_.BeginBy(fetch_at);
}

void Learner::OnReport(NodeId peer, Life life, const StateReport& report, Time now) {
  OnKnownElsewhere(peer, life, std::max(report.held, report.supplies), report.trim_point, now,
                   now + options_.gap_patience);
  catch_up_.SetWithholdsSnapshots(peer, report.withholds_snapshots);
}

void Learner::OnLeading() {
  catch_up_.Stop();
  snapshot_.Stop();
  announced_ = kNoSlot;
}

void Learner::OnCounted(Slot slot, const EntryPtr& entry, Ballot ballot, Outbox& outbox) {
  CHECK_GT(slot, chosen_index_) << "rule 2: proposed at or below the chosen index";
  acceptor_.SetChosen(slot, entry, ballot, outbox);
}

void Learner::Learn(Slot slot, const EntryPtr& entry, NodeId from, Outbox& outbox) {
  if (slot <= acceptor_.dropped_index()) return;
  if (slot > chosen_index_.Plus(options_.window_slots_max)) return;
  acceptor_.AdoptChosen(slot, entry, from, outbox);
}

void Learner::OnFetchAnswer(NodeId from, const FetchAnswer& answer, Time now, Outbox& outbox) {
  for (const SlotEntry& item : catch_up_.OnAnswer(from, answer, now)) {
    Learn(item.slot, item.entry, from, outbox);
  }
}

bool Learner::IsKnownChosen(Slot slot) const {
  const SlotVote* const vote = acceptor_.VoteAt(slot);
  if (vote == nullptr) return false;
  if (vote->chosen) return true;
  if (slot > announced_) return false;
  if (IsPlanted(PlantedBug::kChosenWithoutBallot)) return true;
  if (vote->ballot != announced_ballot_) {
    RARE_CASE("a vote under another ballot was not taken as chosen");
    return false;
  }
  return true;
}

void Learner::FetchMissing(Time now, Outbox& outbox) {
  if (has_state_) catch_up_.Pump(chosen_index_, now, outbox);
  snapshot_.Pump(catch_up_, {.first_useful = FirstUsefulState(), .logs_would_do = has_state_}, now, outbox);
}

bool Learner::Advance() {
  if (!has_state_) return false;
  const Slot before = chosen_index_;
  while (IsKnownChosen(chosen_index_.Next())) {
    ++chosen_index_;
    acceptor_.MarkChosen(chosen_index_);
  }
  return chosen_index_ > before;
}

void Learner::EmitDurable(const Outbox& outbox, Output& out) {
  while (has_state_ && emitted_ < chosen_index_) {
    const SlotVote* const vote = acceptor_.VoteAt(emitted_.Next());
    CHECK(vote != nullptr && vote->chosen) << "slot " << emitted_.Next();
    // Applied before it is durable here, an entry could be in the state machine and missing from the
    // log after a crash.
    if (!outbox.IsDurable(vote->ticket)) return;
    ++emitted_;
    out.entries.push_back({.slot = emitted_, .entry = vote->entry});
  }
}

void Learner::OnInstalled(Slot slot) {
  CHECK_GE(slot, FirstUsefulState()) << "rule 11: a state may not go back";
  chosen_index_ = emitted_ = noted_ = held_ = slot;
  has_state_ = true;
  snapshot_.OnInstalled();
}

void Learner::OnStateGivenUp() {
  has_state_ = false;
  catch_up_.Stop();
  snapshot_.OnRoomMade();
}

void Learner::NoteChosenIndex(Outbox& outbox, Slot needed) {
  for (; !notes_.empty() && outbox.IsDurable(notes_.front().first); notes_.pop_front()) {
    held_ = std::max(held_, notes_.front().second);
  }
  if (noted_ == chosen_index_ || (!outbox.IsGathering() && noted_ >= needed)) return;
  noted_ = chosen_index_;
  notes_.emplace_back(outbox.Persist(ChosenIndexRecord{noted_}), noted_);
}

}  // namespace decree::paxos
