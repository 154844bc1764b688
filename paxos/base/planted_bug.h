#pragma once
// Deliberate faults, each breaking one rule, to prove that the tests would notice.
//
// They exist only in a build with -DDECREE_PLANTED_BUGS=ON, which makes no server; everywhere else
// `IsPlanted` is the constant false and the branch is gone.

#include <string_view>
#include <vector>

namespace decree {

enum class PlantedBug {
  kNone,
  kAnswerBeforeSync,          // A promise or vote leaves before its record is durable.
  kQuorumOfOne,               // One vote counts as a phase-2 quorum.
  kReadWithoutLease,          // The leader serves linearizable reads without a lease.
  kSkipNoOpInHole,            // A new leader leaves the holes that phase 1 found.
  kUnseenSlotsLeftOpen,       // ...and what former leaders may have proposed beyond.
  kPromiseForgottenAtStart,   // The promise file is ignored at start.
  kWrongValueInRecovery,      // The lowest-ballot vote is re-proposed, not the highest.
  kChosenWithoutBallot,       // Rule 4 is not checked: any vote at a chosen slot counts.
  kLeaseFromAck,              // The lease is counted from the acknowledgement, not the probe.
  kGrantForgottenAtStart,     // A restarted acceptor promises at once.
  kDuplicateVoteCounts,       // Two messages of one voter count as two votes.
  kReadBeforeRecovery,        // A new leader reads before rule 2's slots are applied.
  kSessionsForgottenAtStart,  // The answers of sessions are not read back from the store.
  kUseForgottenAtStart,       // Sessions that were used count as unused after a restart.
  kAnswerUnderWrongNumber,    // An answer is kept under the number after its own.
  kWipedNodeLetIn,            // A node that was formatted anew votes under its old id.
  kFloorIgnored,              // A request below its session's floor is carried out.
  kOneSource,                 // Who lags asks only the one that named the highest chosen index.
  kLeaderTakesValues,         // A leader fetches, and learns, what others know to be chosen.
  kFetchedAgain,              // What is on its way is asked for again with every sign of the leader.
  kTrimmedTooFar,             // The log is trimmed up to what is applied, durable or not.
  kRemovedTooFar,             // Compaction removes what newer revisions than the oldest need.
  kLogNotCutOff,              // After an install the log still counts from where it was.
  kOldCopyVotes,              // A node on an old copy of its directory goes on.
  kRefusedValueIsProof,       // Any other value than the one known to be chosen halts a node.
  kRangeMissesBatch,          // A range that is deleted lacks what its batch has written before.
  kGuardAcceptsAnyHolder,     // A guard holds as long as its key exists, whoever has created it.
  kCompareSeesOwnWrites,      // The compares of a nested transaction see the writes before it.
  kRefusalKeepsWrites,        // A transaction that is refused keeps what it has written so far.
  kStampedLate,               // A state counts as current when the echo arrives, not when its stamp left.
  kTokenIgnored,              // A read is served by a node that lacks its token's revision.
  kLeaseLookedAtEarly,        // A read relies on what the lease was before the request arrived.
  kGrantReplaced,             // A heartbeat of a new leader ends the lease granted to the previous one.
  kDisputedStateCopied,       // A node sends snapshots while its state is disputed.
  kUnreadableLogCounts,       // A peer's log keeps a snapshot away even if every fetch from it fails.
  kFetchIgnoresFullDisk,      // A node spends its disk reserve on catching up.
  kLostWriteResent,           // A forwarded write without a session is sent again after its stream broke.
  kLostWriteForgotten,        // A resent write is reported as not executed, although its first copy may be.
  kExpiryIgnoresRenewal,      // A renewal is acknowledged, but does not move the lease's deadline.
  kWatchSkipsGap,             // A watcher misses the changes that a snapshot has replaced.
  kGuardAcceptsMissingKey,    // The guard of a lock holds after the lock's key has expired.
  kRightsTrustedOnApply,      // A write is applied although its user lost the permission while it was in flight.
  kReadRightsCheckedEarly,    // A get relies on the permissions from before it waited for freshness.
  kWatchKeepsRights,          // A watch continues after its user has lost the permission.
  kLateLockGrant,             // A waiter gets the lock without confirming that its key still exists.
  kRestartForgetsRights,      // A restart can go back to before a change of rights that the node has applied.
  kUnknownRightsAllow,        // A node that has joined serves with the rights of the history that it replays.
};

#ifdef DECREE_PLANTED_BUGS
// Not thread-safe: set it before the run.
void PlantBug(PlantedBug bug);
bool IsPlanted(PlantedBug bug);
#else
constexpr bool IsPlanted(PlantedBug) { return false; }
#endif

// The names as the simulator's command line knows them, such as "answer-before-sync".
std::string_view PlantedBugName(PlantedBug bug);
std::vector<PlantedBug> AllPlantedBugs();

}  // namespace decree
