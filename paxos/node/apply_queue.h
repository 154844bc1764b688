#pragma once
// What is chosen and not yet applied, in order.
//
// Some of it has to wait: until the state machine has had its pause, or until another thread has read from the disk
// what the commands need, so that the node does not stand still for it.

#include <cstddef>
#include <deque>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "paxos/base/state_machine.h"
#include "paxos/base/time.h"
#include "paxos/core/protocol/output.h"
#include "paxos/node/background_work.h"

namespace decree::paxos {

class ApplyQueue {
 public:
  // How much is applied at once, or a single slot: a state machine that cannot keep up says so in between.
  static constexpr size_t kBytesAtOnce = 4 << 20;
  // How many reads are handed out at once, or those of a single slot.
  static constexpr size_t kReadsAtOnce = 64;

  struct Batch {
    std::vector<ChosenEntry> entries;
    std::vector<SlotCommands> slots;  // what they hold
  };

  // Both must outlive this object. `on_read`: some of what the next slots need is in memory now.
  ApplyQueue(StateMachine& state_machine, const Clock& clock, std::function<void()> on_read)
      : state_machine_(state_machine), clock_(clock), on_read_(std::move(on_read)) {}

  void Add(std::vector<ChosenEntry> entries);
  bool empty() const { return entries_.empty(); }
  // What is to be applied now, if anything: to be asked until there is nothing.
  // A restart would apply the slots up to `recoverable` again.
  Batch Take(Slot recoverable = Slot::Max());
  // The slot that the last `Take` held back until it is recoverable; kNoSlot if none.
  Slot held_back() const { return held_back_; }
  // When to ask again, if neither anything was added nor work has ended before.
  Time NextDeadline() const {
    return entries_.empty() || reads_left_ > 0 || held_back_ != kNoSlot ? kTimeNever : again_at_;
  }
  // What is to be run on other threads: to be taken until there is nothing. These may run at the same time.
  std::optional<BackgroundWork> TakeWork();

 private:
  void NoteProgress();
  bool HasRested();
  // Whether all that the next slot needs is in memory. Else it is being read, with what those behind it need, or will
  // be once the slots before it are applied.
  bool IsNextReady(const SlotCommands& next);

  StateMachine& state_machine_;
  const Clock& clock_;
  const std::function<void()> on_read_;
  std::deque<ChosenEntry> entries_;
  bool was_taken_ = false;  // what is being applied now, or was last
  Time applied_at_;
  Slot held_back_;
  Time again_at_ = Time::min();
  Slot ready_;                                // what is needed up to this slot was read
  std::vector<std::function<void()>> reads_;  // that nobody has begun
  size_t reads_left_ = 0;                     // that have not ended
  uint64_t progress_ = 0;                     // of those, at the last look
};

}  // namespace decree::paxos
