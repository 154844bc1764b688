#pragma once
// What nodes say to each other: one struct for each message, and `Message`, the variant over them.
//
// proto/decree/v1/peer.proto shows who says what when. Any message may be lost, repeated, delayed
// and reordered without limit (rule 5).

#include <cstddef>
#include <cstdint>
#include <optional>
#include <ostream>
#include <string>
#include <variant>
#include <vector>

#include "paxos/base/state_machine.h"
#include "paxos/base/time.h"
#include "paxos/core/protocol/alarm.h"
#include "paxos/core/protocol/directory_age.h"
#include "paxos/core/protocol/disk_room.h"
#include "paxos/core/protocol/entry.h"
#include "paxos/core/protocol/membership.h"
#include "paxos/core/protocol/types.h"

namespace decree::paxos {

struct SlotEntry {
  Slot slot;
  EntryPtr entry;
};

// A position in the log: before this byte of the slot's payload.
struct LogPosition {
  Slot slot;
  uint64_t byte = 0;

  friend auto operator<=>(const LogPosition&, const LogPosition&) = default;
};

// Part of a payload: an entry above a piece's size travels in several.
struct EntryPart {
  Slot slot;
  EntryPtr piece;  // the entry, with these bytes of its payload only
  uint64_t first_byte = 0;
  uint64_t payload_bytes = 0;  // of the whole
};

// What an acceptor holds for one slot.
struct Vote {
  Slot slot;
  Ballot ballot;        // under which it was accepted; none if it was only ever learnt as chosen
  bool chosen = false;  // the value is known to be chosen
  EntryPtr entry;
};

// ---- First meeting (rule 10) ----

// "This is who I am, and this is who the others are, as each of them has told me." Sent until the
// cluster has begun, and by those that have begun in answer.
struct Introduction {
  Roster known;  // the sender included; when it names every member, the sender holds it durably
  bool has_begun = false;
};

// ---- Election (rule 8) ----

// "Would you promise this ballot?" Changes no state at the receiver.
struct Poll {
  uint64_t poll = 0;  // numbers the attempt; echoed
  Ballot ballot;
  Slot chosen_index;
};
struct PollAnswer {
  uint64_t poll = 0;
  bool granted = false;
  Ballot promised;
  Slot trim_point;  // the responder can supply no slot up to here; kNoSlot: it has them all
  Slot chosen_index;
  Duration lease_left = Duration::zero();  // how long the responder is still bound by a grant
};

// ---- Phase 1 ----

struct Prepare {
  Ballot ballot;
  LogPosition position;     // report votes from here on
  Ballot waived;            // whose leader has handed over to the sender, and holds no lease; none: nobody
  uint64_t page_bytes = 0;  // about how much the page may weigh
};
// Part of a vote, with the first part of its entry or one that follows on.
struct VotePart {
  Ballot ballot;
  bool chosen = false;
  EntryPart entry;
};
// One page of a promise: whole votes, or a part of one whose entry is larger than a page. The proposer asks for
// the next with a Prepare from where this one ends.
struct Promise {
  Ballot ballot;
  LogPosition position;  // of the Prepare that this answers
  Slot last_slot;        // the page reaches to here, with a part into it; Slot::Max() on the last page
  Slot trim_point;       // as in PollAnswer
  // Slots up to here are chosen, and no votes for them are reported: fetch them (rule 2). A later page
  // may name a higher one; the highest counts.
  Slot chosen_index;
  std::vector<Vote> votes;  // above `chosen_index`
  std::optional<VotePart> part = {};
};
// The position where the next page begins; behind the last page it is at Slot::Max().
LogPosition EndOf(const Promise& page);

// ---- Phase 2 ----

struct Accept {
  Ballot ballot;
  Slot chosen_index;  // of the sender, see Heartbeat
  std::vector<SlotEntry> entries;
  // Sent before, and without an answer: have you accepted them?
  std::vector<Slot> asked = {};
  uint64_t inquiry = 0;  // numbers what asks; 0: nothing is asked, and without a vote there is no answer
};
// An Accept for each entry, which together say the same: entries are accepted each for itself. What is asked goes
// with the last, for it is whether they all have come. Requires an entry.
std::vector<Accept> SplitByEntry(Accept accept);
struct Accepted {
  Ballot ballot;
  Slot chosen_index;        // of the acceptor
  std::vector<Slot> slots;  // of the entries and of `asked`
  uint64_t inquiry = 0;     // that this answers
};
// Refuses a Prepare, an Accept or a Heartbeat.
struct Nack {
  Ballot ballot;    // that was refused
  Ballot promised;  // that was promised instead; not above `ballot` when a lease forbids the promise
  // No rejection: the promise is given, and follows once it is durable.
  bool is_syncing = false;
};

// ---- Leadership ----

// Also the lease probe. `chosen_index` holds for values accepted under `ballot` (rule 4).
struct Heartbeat {
  Ballot ballot;
  uint64_t probe = 0;
  Slot chosen_index;
  // The leader's disk is slow, so the receiver should measure its own.
  bool probes_disk = false;
};
struct HeartbeatAck {
  Ballot ballot;
  uint64_t probe = 0;
  Slot chosen_index;  // of the acceptor
  // How long the acceptor, lately started, will yet promise nothing to anybody.
  Duration refuses_for = Duration::zero();
  DiskRoom disk = {};  // of the acceptor
  // By the acceptor's clock; it asks for a StampEcho.
  std::optional<Time> stamp = {};
  // How long the acceptor's current or last write has taken.
  Duration disk_delay = Duration::zero();
};
// "After I got this stamp, I still led, and this was my chosen index." See stamps.h.
struct StampEcho {
  Time stamp;
  Slot index;
  Ballot ballot;  // of the leader; `index` is a chosen index as in Heartbeat
};
// The leader of `ballot` gives up the leases that were granted to it; it will hold none under this
// ballot again.
struct Waiver {
  Ballot ballot;
};
// A leader that has stepped down asks its heir to stand for election now, without a poll.
struct StandNow {
  Ballot ballot;
};

// ---- Catch-up ----

// "Send me what is chosen, from where I stand to `last_slot`, as far as my credit goes." Answers of one
// stream follow each other without gaps; credit is counted from the stream's beginning, so that a Fetch
// may be lost, repeated or overtaken. (As QUIC does it: RFC 9000, section 4.1.)
struct Fetch {
  uint64_t stream = 0;   // a higher one of the same life begins anew, and ends the others
  uint64_t number = 0;   // of this Fetch; ascends
  LogPosition position;  // what comes next
  Slot last_slot;
  uint64_t received = 0;  // bytes of this stream up to `position`
  uint64_t credit = 0;    // no answer may begin at or above this many bytes of the stream
};
// Entries or a part, never both. Without either the sender cannot serve: what was asked for lies above its
// chosen index or at or below its trim point.
struct FetchAnswer {
  uint64_t stream = 0;
  uint64_t fetch = 0;  // the newest Fetch of the stream that had come when this was sent
  uint64_t sent = 0;   // bytes of the stream before this answer
  Slot chosen_index;
  Slot trim_point;                 // as in PollAnswer
  std::vector<SlotEntry> entries;  // chosen values, slot after slot
  std::optional<EntryPart> part;

  bool IsEmpty() const { return entries.empty() && !part.has_value(); }
};
// What an answer counts for in its stream.
uint64_t StreamBytes(const FetchAnswer& answer);

// ---- Snapshots (rule 11) ----

// "Send me your whole state, for nobody's log has what I lack." One piece is asked for at a time.
struct SnapshotRequest {
  uint64_t number = 0;     // of this request; ascends
  Slot slot;               // of the state whose next piece is asked for; none: a new one, from the start
  std::string position;    // where the piece begins
  uint64_t bytes_max = 0;  // about how long it may be
};
struct SnapshotAnswer {
  uint64_t number = 0;       // of the request
  Slot slot;                 // none: the sender does not have that state, or not any more
  uint64_t total_bytes = 0;  // about, of all pieces
  SnapshotPiece piece = {};
};

// ---- Reads at a follower ----

// How a leader must prove that it still leads.
enum class ReadProof {
  kLeaseOrRound,
  kRound,  // of messages, which rests on no clock
};

struct ReadIndexRequest {
  uint64_t request = 0;
  ReadProof proof = ReadProof::kLeaseOrRound;
};
struct ReadIndexAnswer {
  uint64_t request = 0;
  bool served = false;  // false: not the leader
  Slot index;
  Ballot ballot;  // of the leader; `index` is a chosen index as in Heartbeat
  // What was given. Leaders before version 0.5.0 do not heed what is asked for.
  ReadProof proof = ReadProof::kLeaseOrRound;
};

// ---- State machines (rule 10) ----

// What a state machine has come to after a slot.
struct StateDigest {
  Slot slot;
  uint64_t digest = 0;
};
// "This is what mine has come to." Goes to all members now and then. It has an answer of the same kind if it asks.
struct StateReport {
  std::vector<StateDigest> states;  // ascending
  Slot held = {};                   // the sender knows all slots up to here, also after a restart
  Slot trim_point = {};             // as in PollAnswer
  DirectoryAges ages = {};          // of all members' directories, as far as the sender knows
  Alarms alarms = {};               // all that the sender knows
  bool asks = false;                // the sender has started, and waits for the same from the receiver
  uint32_t speaks = 1;              // the feature level that the sender's program knows
  NodeId next_id = {};              // of the sender's configuration; none from a version that does not say it
  // Set by a node without a state, whose `held` is none: its log can still supply the slots up to here.
  Slot supplies = {};
  bool withholds_snapshots = false;  // the sender has no state, or one that is wrong or disputed
};

using Message = std::variant<Introduction, Poll, PollAnswer, Prepare, Promise, Accept, Accepted, Nack, Heartbeat,
                             HeartbeatAck, Waiver, StandNow, Fetch, FetchAnswer, ReadIndexRequest, ReadIndexAnswer,
                             StateReport, SnapshotRequest, SnapshotAnswer, StampEcho>;

struct Envelope {
  NodeId from;
  NodeId to;
  Incarnation from_incarnation;
  Life from_life;
  Life to_life;  // of the process that this answers; 0: any
  Message message;
};

// "Accept", "Promise", ...: as traces and scenarios name it.
const char* MessageName(const Message& message);
// What the message weighs in a queue, in bytes, near its size on the wire.
size_t MessageBytes(const Message& message);
// True for what carries entries; it travels apart from the rest, so as not to delay a lease.
bool IsBulk(const Message& message);

// The name and the numbers, for traces; never a payload.
std::ostream& operator<<(std::ostream& out, const Message& message);
std::ostream& operator<<(std::ostream& out, const Envelope& envelope);

}  // namespace decree::paxos
