#include "paxos/node/replay.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include <glog/logging.h>

#include "paxos/base/planted_bug.h"
#include "paxos/base/rare_case.h"

namespace decree::paxos {
namespace {

// Nothing is trimmed before the state machine holds it durably (rule 11), so this is another store than the log's.
Status CheckStoreReaches(Slot applied, Slot trim_point) {
  if (applied >= trim_point) return OkStatus();
  return absl::DataLossError(
      StrCat("the store has applied slot ", applied.value(), " only, and the log no longer has the slots up to ",
             trim_point.value(),
             ": the store is lost, or older than the log. Put the right store back, or run `decreed rebuild`"));
}

Status CheckNextSlot(Slot found, Slot wanted, Slot chosen_index) {
  if (found == wanted) return OkStatus();
  return absl::DataLossError(StrCat("the log has no record for slot ", wanted.value(), ", though all slots up to ",
                                    chosen_index.value(), " were written; the next it has is ", found.value(),
                                    ". Replace this node (`decreed join --replace`)"));
}

// Nothing is applied before it is durable in the log (rule 4), so a log that ends below has lost votes that were
// acknowledged.
Status CheckLogReaches(Slot last_slot, Slot applied) {
  if (last_slot >= applied) return OkStatus();
  return absl::DataLossError(
      StrCat("the log ends at slot ", last_slot.value(), ", but the store has applied slot ", applied.value(),
             ": the end of the log is lost, or the log is older than the store. This node has lost votes, so it must "
             "not rejoin. Put the right log back, or replace this node (`decreed join --replace`)"));
}

// What follows a configuration may be for newer versions only.
Status CheckLevel(const Options& options, std::string_view encoded_configuration) {
  ASSIGN_OR_RETURN(const Configuration configuration, Configuration::Decode(encoded_configuration));
  return configuration.level.number > options.speaks.number ? NeedsNewerVersion(configuration.level) : OkStatus();
}

// Applies the slots up to `chosen_index` that the state machine lacks.
Status Replay(const Options& options, SegmentLog& log, StateMachine& machine, Slot chosen_index,
              const OnProgress& on_progress) {
  const uint64_t before = machine.applied().value();
  while (machine.applied() < chosen_index) {
    if (on_progress) {
      on_progress("replaying the log into the store", machine.applied().value() - before,
                  chosen_index.value() - before);
    }
    const Slot first = machine.applied().Next();
    ASSIGN_OR_RETURN(const std::vector<Vote> votes, log.Read(first, chosen_index, kReplayBytes));
    if (votes.empty()) return CheckNextSlot(kNoSlot, first, chosen_index);
    std::vector<SlotCommands> slots;
    for (const Vote& vote : votes) {
      RETURN_IF_ERROR(CheckNextSlot(vote.slot, first.Plus(slots.size()), chosen_index));
      if (vote.entry->kind == EntryKind::kConfiguration) RETURN_IF_ERROR(CheckLevel(options, vote.entry->payload));
      slots.push_back(CommandsOf(vote.slot, *vote.entry));
    }
    machine.Apply(slots, nullptr);  // Whoever asked is gone.
  }
  return OkStatus();
}

}  // namespace

SlotCommands CommandsOf(Slot slot, const Entry& entry) {
  SlotCommands result{.slot = slot, .log_time = entry.log_time, .commands = {}, .configuration = {}};
  if (entry.kind == EntryKind::kCommands) {
    std::optional<std::vector<std::string_view>> commands = SplitCommands(entry.payload);
    // The payload was checked where it came in, and by checksums since.
    CHECK(commands.has_value()) << "a malformed batch was chosen: slot=" << slot;
    result.commands = *std::move(commands);
  }
  if (entry.kind == EntryKind::kConfiguration) result.configuration = entry.payload;
  return result;
}

Status CheckLevelOfState(const Options& options, const LogIdentity& identity, const StateMachine& machine) {
  const std::string applied = machine.configuration();
  return CheckLevel(options, applied.empty() ? identity.first_known().Encode() : applied);
}

StatusOr<Slot> BringUpToDate(const Options& options, SegmentLog& log, StateMachine& machine,
                             const OnProgress& on_progress) {
  RETURN_IF_ERROR(CheckLevelOfState(options, log.identity(), machine));
  const RecoveredLog& recovered = log.recovered();
  const Slot restored = log.identity().joined.has_value() ? kNoSlot : log.identity().founding.restored.slot;
  if (machine.has_state() && recovered.trim_point == kNoSlot && machine.applied() < restored) {
    return absl::FailedPreconditionError(
        "the restore of this node's backup is incomplete. Remove the data directory, and run `decreed restore` again");
  }
  // The process has ended between the two: a state was installed, but the log not yet cut off.
  if (machine.installed() > recovered.trim_point && !IsPlanted(PlantedBug::kLogNotCutOff)) {
    RARE_CASE("an install that was cut short was finished at start");
    log.DropUpTo(machine.installed());
  }
  // The state to come is of a later slot.
  if (!machine.has_state()) return std::max(recovered.chosen_index, recovered.trim_point);
  RETURN_IF_ERROR(CheckLogReaches(recovered.last_slot, machine.applied()));
  RETURN_IF_ERROR(CheckStoreReaches(machine.applied(), recovered.trim_point));
  const Slot chosen_index = std::max(recovered.chosen_index, machine.applied());
  RETURN_IF_ERROR(Replay(options, log, machine, chosen_index, on_progress));
  CHECK_EQ(machine.applied(), chosen_index);
  return chosen_index;
}

Status ApplyUpTo(const Options& options, SegmentLog& log, StateMachine& machine, Slot chosen_index,
                 const OnProgress& on_progress) {
  RETURN_IF_ERROR(CheckLogReaches(log.recovered().last_slot, chosen_index));
  return Replay(options, log, machine, chosen_index, on_progress);
}

Status ApplyAccepted(const Options& options, SegmentLog& log, StateMachine& machine, const OnProgress& on_progress) {
  Slot last = machine.applied();
  for (bool is_end = false; !is_end && last < log.recovered().last_slot;) {
    ASSIGN_OR_RETURN(const std::vector<Vote> votes, log.Read(last.Next(), log.recovered().last_slot, kReplayBytes));
    is_end = votes.empty();
    for (const Vote& vote : votes) {
      is_end |= vote.slot != last.Next();
      if (!is_end) last = vote.slot;
    }
  }
  return Replay(options, log, machine, last, on_progress);
}

}  // namespace decree::paxos
