#pragma once
// Carries clients' writes to the leader and returns their results. Between nodes a write is the command that goes into
// the log, whatever method it came by. What operators ask for goes the same way.
//
// A stream to each member stands ready, and carries requests and answers in batches. If it breaks, nobody knows whether
// the writes under way were proposed. The number of writes under way is limited, so that they cannot crowd out the
// leader's peers; the others wait here.
//
// For the loop's thread.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <unordered_map>

#include "decree/v1/peer.pb.h"
#include "paxos/base/ids.h"
#include "rpc/common/failure.h"
#include "rpc/limits/caller_address.h"
#include "rpc/loop/scheduler.h"

namespace decree::rpc {

// How a forwarded write ended.
struct ForwardEnd {
  enum class Kind {
    kResult,   // carried out; `result` is what the other node's state machine returned
    kFailure,  // refused by the other node, which says why
    kNotSent,  // never sent, because the stream broke or the write was given up
    kLost,     // sent, but not answered before the stream broke or the write was given up
  };
  Kind kind = Kind::kResult;
  std::string result;  // a CommandResult or ChangeMembersResponse
  Failure failure;
};

// The streams over which writes are forwarded. Each delivers in order until it breaks.
class ForwardTransport {
 public:
  virtual ~ForwardTransport() = default;
  virtual bool IsConnected(paxos::NodeId node) const = 0;
  // False if the write was not sent, because the stream is closed or its buffer is full.
  virtual bool Send(paxos::NodeId node, v1::ForwardedWrite write) = 0;
};

class Forwarder {
 public:
  // How many writes, and how many bytes of them, may be under way to one node at a time; a single write may exceed the
  // bytes. The leader keeps room for them that clients cannot take.
  static constexpr size_t kSentMax = 1024;
  static constexpr size_t kSentBytesMax = 8 << 20;

  using OnEnd = std::function<void(ForwardEnd)>;

  // Both references must outlive the forwarder.
  Forwarder(Scheduler& loop, ForwardTransport& transport) : loop_(loop), transport_(transport) {}

  // The transport calls these when responses arrive, and when an open stream breaks.
  void OnAnswers(paxos::NodeId node, v1::ForwardAnswers& answers);
  void OnBroken(paxos::NodeId node) { OnBroken(peers_[node]); }

  bool IsConnected(paxos::NodeId node) const { return transport_.IsConnected(node); }
  enum class Kind { kCommand, kMemberChange };
  // What the leader needs to know to give a write its turn.
  struct Sender {
    Origin origin;
    bool may_be_shed;
    bool awaits_outcome;  // `GiveUpAllBut` spares the write once it is sent, for as long as the stream stays open
  };
  // Sends the command to a node that is connected, and returns the write's number. Calls `done` once, later, unless the
  // write is withdrawn.
  uint64_t Forward(paxos::NodeId node, std::shared_ptr<const std::string> command, Time answer_by, OnEnd done,
                   Kind kind = Kind::kCommand, const Sender& sender = {});
  // Withdraws a write that nobody waits for any more: `done` is destroyed without being called. True if the write was
  // already sent.
  bool Withdraw(uint64_t number);
  // Gives up all unanswered writes that were sent to nodes other than `node`.
  void GiveUpAllBut(paxos::NodeId node);
  // How many more writes, and bytes, would be sent to this node at once.
  struct Room {
    size_t writes = kSentMax;
    size_t bytes = kSentBytesMax;
  };
  Room RoomAt(paxos::NodeId node) const;
  // The number of writes under way or waiting here.
  size_t outstanding() const;

 private:
  struct Write {
    std::shared_ptr<const std::string> command;  // until it is sent
    size_t bytes = 0;                            // of the command
    Time answer_by;
    OnEnd done;  // null if nobody waits any more, though the other node may still answer
    Kind kind = Kind::kCommand;
    Sender sender;
    bool was_sent = false;
  };
  struct Peer {
    std::unordered_map<uint64_t, Write> writes;  // all that have not ended, by number
    std::deque<uint64_t> unsent;                 // numbers; some may have been withdrawn
    size_t sent = 0;                             // the number of writes under way
    size_t sent_bytes = 0;
  };

  void SendNext(paxos::NodeId node);
  void OnBroken(Peer& peer);
  static Write Take(Peer& peer, uint64_t number);

  Scheduler& loop_;
  ForwardTransport& transport_;
  std::map<paxos::NodeId, Peer> peers_;
  uint64_t next_number_ = 1;
};

}  // namespace decree::rpc
