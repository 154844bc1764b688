#pragma once
// Linearizable reads that need messages before they may be served.
//
// At a leader without a lease, a read waits until a lease quorum has acknowledged a probe that was
// sent after the read arrived: no other leader can have been at work before it. At a follower, a
// read asks the leader for an index. Both share one round among all the reads that were there before
// it began, and never with later ones.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <variant>
#include <vector>

#include "paxos/base/time.h"
#include "paxos/core/protocol/message.h"
#include "paxos/core/protocol/output.h"
#include "paxos/core/protocol/types.h"

namespace decree::paxos {

// A follower's ReadIndexRequest, to be answered.
struct RemoteRead {
  NodeId from;
  Life life;
  uint64_t request = 0;
};

// The stamp of a member's HeartbeatAck, to be echoed.
struct RemoteStamp {
  NodeId from;
  Life life;
  Time stamp;
};

using Reader = std::variant<ReadId, RemoteRead, RemoteStamp>;

// At the leader.
class UnconfirmedReads {
 public:
  struct Confirmed {
    Reader reader;
    Slot index;
  };

  // The read may be served at `index` once `probe` is confirmed.
  void Add(Reader reader, Slot index, uint64_t probe);
  // Takes out what is confirmed by this probe.
  std::vector<Confirmed> Take(uint64_t confirmed_probe);
  std::vector<Reader> TakeAll();

  // The highest probe that a read waits for; 0 if none waits.
  uint64_t last_probe() const { return waiting_.empty() ? 0 : waiting_.back().probe; }
  size_t size() const { return waiting_.size(); }

 private:
  struct Waiting {
    Reader reader;
    Slot index;
    uint64_t probe = 0;
  };

  std::deque<Waiting> waiting_;  // in order of arrival, so of probes
};

// At a follower. If the leader is near, one round is under way at a time, which makes the fewest messages. If it is
// far, several are, so that a read waits for little more than its own round trip.
class AskedReads {
 public:
  static constexpr size_t kRoundsMax = 16;

  struct Asked {
    ReadId id;
    ReadProof proof = ReadProof::kLeaseOrRound;
  };
  struct Round {
    Time asked_at;
    std::vector<Asked> reads;
  };

  // Rounds that are under way together begin `gap_min` apart at least.
  explicit AskedReads(Duration gap_min) : gap_min_(gap_min) {}

  void Add(Asked read);

  // When the next round may begin; kTimeNever if no read waits for one, or another must end first.
  Time NextRoundAt() const;
  // Begins a round for all that wait, if it is time. Returns the request to send to the leader, which asks for the
  // strongest proof that any of them needs.
  std::optional<ReadIndexRequest> BeginRound(Time now);
  // Ends the round that this answers; nothing if it has ended before.
  std::optional<Round> EndRound(const ReadIndexAnswer& answer, Time now);
  // Gives up all reads that wait, asked or not.
  std::vector<Asked> TakeAll();

  // When the oldest round under way began; nothing if there is none.
  std::optional<Time> asked_at() const;
  size_t size() const { return size_; }

 private:
  const Duration gap_min_;
  Duration last_took_ = Duration::zero();
  uint64_t last_request_ = 0;
  std::map<uint64_t, Round> rounds_;  // by request
  std::vector<Asked> next_;
  size_t size_ = 0;
};

}  // namespace decree::paxos
