#pragma once
// Applies what a log has to the state machine that belongs to it, when a process begins.

#include <cstddef>

#include "paxos/base/ids.h"
#include "paxos/base/state_machine.h"
#include "paxos/base/status.h"
#include "paxos/core/protocol/entry.h"
#include "paxos/core/protocol/options.h"
#include "paxos/log/segment_log.h"

namespace decree::paxos {

// How much of a log is held in memory at once while it is read.
inline constexpr size_t kReplayBytes = 4 << 20;

// What the state machine is to make of an entry, which must live as long.
SlotCommands CommandsOf(Slot slot, const Entry& entry);

// Refuses a state of a feature level that this program does not speak, naming the version that does.
Status CheckLevelOfState(const Options& options, const LogIdentity& identity, const StateMachine& machine);

// Lets the state machine apply all that is known to be chosen, and says up to where that is. Errors: the two do not
// belong together, something is missing, or this program is too old for it.
StatusOr<Slot> BringUpToDate(const Options& options, SegmentLog& log, StateMachine& machine,
                             const OnProgress& on_progress);
// Applies the slots up to `chosen_index`, which the caller knows to be chosen and to have their chosen values in the
// log.
Status ApplyUpTo(const Options& options, SegmentLog& log, StateMachine& machine, Slot chosen_index,
                 const OnProgress& on_progress);
// Also what this node has accepted behind that, as far as it has every slot. It may have been chosen, or may not: this
// is for a cluster that has lost its quorum, and the state machine must not go on from there.
Status ApplyAccepted(const Options& options, SegmentLog& log, StateMachine& machine, const OnProgress& on_progress);

}  // namespace decree::paxos
