#pragma once
// The learner: finds out which values are chosen, closes gaps, and hands chosen entries out in order.
//
// It trusts a leader's chosen index only for what this node accepted under that very leader's ballot;
// an older vote at the same slot may be for another value (rule 4). Everything else it fetches
// (catch_up.h).

#include <algorithm>
#include <deque>
#include <utility>

#include "paxos/base/time.h"
#include "paxos/core/acceptor/acceptor.h"
#include "paxos/core/learner/catch_up.h"
#include "paxos/core/learner/snapshot_fetch.h"
#include "paxos/core/protocol/message.h"
#include "paxos/core/protocol/options.h"
#include "paxos/core/protocol/outbox.h"
#include "paxos/core/protocol/output.h"
#include "paxos/core/protocol/record.h"
#include "paxos/core/protocol/types.h"

namespace decree::paxos {

class Learner {
 public:
  // Keeps a reference to the acceptor, which must outlive it.
  Learner(const Options& options, const RecoveredState& recovered, Acceptor& acceptor);

  // The leader of `ballot`, in this life of it, says that all slots up to `chosen_index` are chosen.
  void OnAnnounced(NodeId leader, Life life, Ballot ballot, Slot chosen_index, Time now);
  // A peer, in this life of it, knows all slots up to `chosen_index` to be chosen, and has those above its
  // trim point. What is missing here is fetched from `fetch_at` on.
  void OnKnownElsewhere(NodeId peer, Life life, Slot chosen_index, Slot trim_point, Time now, Time fetch_at);
  // The same for a peer's state report, which also says whether the peer would send a snapshot.
  void OnReport(NodeId peer, Life life, const StateReport& report, Time now);
  // A value that a quorum of this leader has voted for under its ballot.
  void OnCounted(Slot slot, const EntryPtr& entry, Ballot ballot, Outbox& outbox);
  // `from` says that the value is chosen; it is refused if another one is known to be.
  void Learn(Slot slot, const EntryPtr& entry, NodeId from, Outbox& outbox);
  void OnFetchAnswer(NodeId from, const FetchAnswer& answer, Time now, Outbox& outbox);

  // ---- The whole state of another node, where no log has what is missing ----

  void OnSnapshotAnswer(NodeId from, const SnapshotAnswer& answer, Time now, Output& out) {
    snapshot_.OnAnswer(from, answer, FirstUsefulState(), now, out);
  }
  SnapshotFetch& snapshot() { return snapshot_; }
  const SnapshotFetch& snapshot() const { return snapshot_; }
  // The state machine holds the effects of all slots up to this one, durably, and no log is needed for them.
  void OnInstalled(Slot slot);
  // The state machine has given up its state. Until it has that of another node, at the chosen index or above, nothing
  // else is learnt.
  void OnStateGivenUp();
  bool has_state() const { return has_state_; }
  // Whether a state was received that the state machine can go on with.
  bool IsStateReady() const { return snapshot_.is_complete() && snapshot_.slot() >= FirstUsefulState(); }

  // Advances the chosen index over everything that is known by now; true if it moved.
  bool Advance();
  // Fetches what a gap lacks, once it has been open long enough.
  void FetchMissing(Time now, Outbox& outbox);
  // A leader learns by counting votes: it takes no values from others, nor what they announced (rule 4).
  void OnLeading();
  // A node that ceases to lead, or to stand, may lack some of the chosen slots.
  void OnFollowing(Time now) { catch_up_.BeginBy(now); }
  // Hands out what is chosen and durable here, in slot order.
  void EmitDurable(const Outbox& outbox, Output& out);
  // Adds the chosen index to a batch that is being written anyway, or starts one if `held` must reach `needed`.
  void NoteChosenIndex(Outbox& outbox, Slot needed = kNoSlot);

  // All slots up to here are chosen, and their values known here.
  Slot chosen_index() const { return chosen_index_; }
  // The same after a restart, whatever becomes of this process: neither the slots up to here nor their effects are ever
  // asked for again.
  Slot held() const { return has_state_ ? held_ : kNoSlot; }
  // The highest chosen index that a peer has reported.
  Slot target() const { return catch_up_.target(); }
  // The last slot handed out by EmitDurable.
  Slot emitted() const { return emitted_; }
  // When FetchMissing has something to do; kTimeNever if there is no gap.
  Time NextDeadline() const {
    return has_state_ ? std::min(catch_up_.NextDeadline(), snapshot_.NextDeadline()) : snapshot_.NextDeadline();
  }

 private:
  bool IsKnownChosen(Slot slot) const;
  // What is known to be chosen is never forgotten, so no state below is of use.
  Slot FirstUsefulState() const { return has_state_ ? chosen_index_.Next() : chosen_index_; }

  const Options options_;
  Acceptor& acceptor_;
  Slot chosen_index_;
  Slot emitted_;
  // The chosen index last given to the log by this process: what the last one knew may have been known from the state
  // alone, which can be given up.
  Slot noted_;
  std::deque<std::pair<Ticket, Slot>> notes_;  // chosen indexes that are not durable yet
  Slot held_;                                  // the one that is durable there
  bool has_state_;

  // The latest announcement of the highest ballot.
  Ballot announced_ballot_;
  Slot announced_;

  CatchUp catch_up_;
  SnapshotFetch snapshot_;
};

}  // namespace decree::paxos
