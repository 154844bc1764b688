#pragma once
// What a replicated state machine must offer. The log orders commands and knows nothing of what they
// mean; `kv` implements this.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "paxos/base/ids.h"
#include "paxos/base/status.h"
#include "paxos/base/time.h"

namespace decree::paxos {

// What a slot holds for the state machine. The bytes are the caller's and live as long as the call.
struct SlotCommands {
  Slot slot;
  // Never goes back, except that a slot may have none (0): then the last one goes on to hold.
  LogTime log_time;
  // In their order; empty for a no-op.
  std::vector<std::string_view> commands;
  // The encoded membership record, if this slot changes it; else empty. To be kept and given back.
  std::string_view configuration;
};

// What a command's execution answers to whoever sent it; the bytes are the state machine's own.
struct CommandAnswer {
  Slot slot;
  uint32_t index = 0;  // in the slot's commands
  std::string bytes;
};

// ---- Snapshots (rule 11): a whole state, in pieces that mean something to state machines only ----

struct SnapshotPiece {
  std::string bytes;
  std::string next;  // where the next piece begins; empty behind the last
};

// A state that can be read while later slots are applied. For any thread, and outlives the state machine.
class SnapshotReader {
 public:
  virtual ~SnapshotReader() = default;

  // The last slot whose effects it holds.
  virtual Slot slot() const = 0;
  // About how many bytes all pieces have.
  virtual uint64_t bytes() const = 0;
  // The piece that begins at `position`, the first at "". It is about as long as is asked for, or holds one record.
  virtual SnapshotPiece Read(const std::string& position, size_t bytes_max) const = 0;
};

// Takes the state of another replica in, beside this one's own. Unless it is installed, nothing is left of it.
class SnapshotWriter {
 public:
  virtual ~SnapshotWriter() = default;

  // ---- For any thread, one at a time ----

  // The next piece. Errors: it is damaged; kResourceExhausted: there is no room for it beside the present state.
  virtual Status Write(std::string_view piece) = 0;
  // That was the last one. All is durable on return. Errors: it is no whole state.
  virtual Status Finish() = 0;

  // ---- For the state machine's thread ----

  // The state machine has this state from now on, also after a restart.
  virtual Status Install() = 0;
};

// Passive, for one thread.
class StateMachine {
 public:
  virtual ~StateMachine() = default;

  // The last slot whose effects the state holds; after a restart, the last that were durable.
  virtual Slot applied() const = 0;
  // The last slot that the state will hold at least if the machine loses power now.
  virtual Slot durable() const = 0;
  // Begins to make durable what is applied, and returns at once.
  virtual void BeginCheckpoint() = 0;
  // The last configuration that a slot brought; empty if none did.
  virtual std::string configuration() const = 0;
  // The highest log time of any applied slot.
  virtual LogTime log_time() const = 0;

  // Digest of all effects and results so far. Replicas that have applied the same slots have the same.
  virtual uint64_t digest() const = 0;

  // How long to let pass between the last `Apply` and the next, because the disk cannot keep up: else that one would
  // wait. `Duration::max()`: there is no room now. It may change at any time.
  virtual Duration Pause() const { return Duration::zero(); }
  // Adds what other threads should do before this slot is applied, at once, so that `Apply` need not wait for the disk.
  // All of it must have ended by then. False, and nothing is added: ask again when all slots before it are applied.
  virtual bool ReadAhead(const SlotCommands& /*slot*/, std::vector<std::function<void()>>& /*reads*/) { return true; }
  // A number that changes for as long as such a read gets on, where a single one can take long on a healthy disk.
  virtual uint64_t ReadProgress() const { return 0; }
  // Whether a restart must never go back to a state before this slot once it is applied. That costs a sync.
  virtual bool MustSurviveRestart(const SlotCommands& /*slot*/) const { return false; }
  // Applies slots in order, beginning with applied() + 1 and without gaps, and appends one answer for every command;
  // `answers` is null where nobody waits for them. The results depend on the state and the slots alone, not on how they
  // are grouped into calls. Bytes that are not a command of this state machine are answered with an error, the same on
  // every replica. A failure of the machine (a disk error) ends the process.
  virtual void Apply(std::span<const SlotCommands> slots, std::vector<CommandAnswer>* answers) = 0;

  // The state as applied now.
  virtual std::shared_ptr<const SnapshotReader> TakeSnapshot() = 0;
  // Begins to take in the state that another replica had at this slot, of about so many bytes.
  virtual std::unique_ptr<SnapshotWriter> ReceiveSnapshot(Slot slot, uint64_t bytes) = 0;
  // The slot of the state that was installed last; kNoSlot if none was.
  virtual Slot installed() const = 0;

  // Gives up this state, but for the configuration, so that another of about so many bytes has room. There is none from
  // then on, also after a restart, until that one is installed. Nothing happens if there is none already. Error, and
  // nothing has changed: the other would not have room either.
  virtual Status GiveUp(uint64_t bytes) = 0;
  // False: it was given up. Then the state machine counts as having applied nothing.
  virtual bool has_state() const = 0;
};

}  // namespace decree::paxos
