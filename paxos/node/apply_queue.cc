#include "paxos/node/apply_queue.h"

#include <algorithm>
#include <iterator>

#include "paxos/core/learner/state_comparison.h"
#include "paxos/node/replay.h"

namespace decree::paxos {
namespace {

// As soon as the state machine has room again.
constexpr Duration kAgainAfter = Milliseconds(5);

// Replicas compare their states after certain slots.
bool IsStateKept(Slot slot) { return slot.value() % kStateKeptEvery == 0; }

}  // namespace

void ApplyQueue::Add(std::vector<ChosenEntry> entries) {
  std::move(entries.begin(), entries.end(), std::back_inserter(entries_));
}

ApplyQueue::Batch ApplyQueue::Take(Slot recoverable) {
  held_back_ = kNoSlot;
  if (std::exchange(was_taken_, false)) applied_at_ = clock_.Now();
  if (reads_left_ > 0) NoteProgress();
  Batch batch;
  if (entries_.empty() || reads_left_ > 0 || !HasRested()) return batch;
  for (size_t bytes = 0; !entries_.empty() && bytes < kBytesAtOnce;) {
    ChosenEntry& next = entries_.front();
    SlotCommands commands = CommandsOf(next.slot, *next.entry);
    if (next.slot > recoverable && state_machine_.MustSurviveRestart(commands)) held_back_ = next.slot;
    if (held_back_ != kNoSlot || !IsNextReady(commands)) break;
    bytes += EntryBytes(*next.entry);
    batch.slots.push_back(std::move(commands));
    batch.entries.push_back(std::move(next));
    entries_.pop_front();
    if (IsStateKept(batch.entries.back().slot)) break;
  }
  was_taken_ = !batch.entries.empty();
  return batch;
}

void ApplyQueue::NoteProgress() {
  const uint64_t progress = state_machine_.ReadProgress();
  if (std::exchange(progress_, progress) != progress) on_read_();
}

bool ApplyQueue::HasRested() {
  const Duration pause = state_machine_.Pause();
  if (pause == Duration::zero()) return true;
  const Time now = clock_.Now();
  const Duration rested = now - applied_at_;
  again_at_ = now + std::min(pause - rested, kAgainAfter);
  return rested >= pause;
}

bool ApplyQueue::IsNextReady(const SlotCommands& next) {
  if (next.slot <= ready_) return true;
  if (!state_machine_.ReadAhead(next, reads_)) return false;
  if (reads_.empty()) return true;
  ready_ = next.slot;
  size_t bytes = 0;
  for (size_t i = 1; i < entries_.size() && reads_.size() < kReadsAtOnce && bytes < kBytesAtOnce; ++i) {
    const ChosenEntry& entry = entries_[i];
    if (!state_machine_.ReadAhead(CommandsOf(entry.slot, *entry.entry), reads_)) break;
    ready_ = entry.slot;
    bytes += EntryBytes(*entry.entry);
  }
  reads_left_ = reads_.size();
  return false;
}

std::optional<BackgroundWork> ApplyQueue::TakeWork() {
  if (reads_.empty()) return std::nullopt;
  BackgroundWork work{.run = std::move(reads_.back()), .done = [this] {
                        --reads_left_;
                        on_read_();
                      }};
  reads_.pop_back();
  return work;
}

}  // namespace decree::paxos
