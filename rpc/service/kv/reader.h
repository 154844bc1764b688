#pragma once
// Lets a read wait until the state is as fresh as it asks (freshness.h), or says why it will not be in time.
//
// For the loop's thread.

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "decree/v1/kv.pb.h"
#include "kv/state_machine.h"
#include "paxos/node/node.h"
#include "rpc/common/failure.h"
#include "rpc/loop/scheduler.h"
#include "rpc/service/call.h"
#include "rpc/service/kv/freshness.h"
#include "rpc/service/kv/leadership.h"
#include "rpc/service/kv/waiting_room.h"

namespace decree::rpc {

// An admitted read.
struct ReadRequest {
  ReadDemand demand = {};
  // The cluster that its token is of, if it has one.
  std::optional<uint32_t> cluster = {};
  // If false, a follower does not ask the leader, but tells the client who leads.
  bool may_ask = true;
  Duration time_left;
  // Decides whether the read waits for a leader. May be null, and must live as long as the read's `done`.
  const Requester* requester = nullptr;
  // The least time to wait for a leader, for a read that the client cannot send to another node.
  Duration leader_wait_min = Duration::zero();

  // `freshness` must have been checked.
  static ReadRequest Of(v1::ReadMode mode, const v1::Freshness& freshness, bool may_ask, Duration time_left);
};

// What was proven of the state that a read is served from.
struct Assurance {
  v1::ReadMode mode = v1::READ_MODE_LINEARIZABLE;
  std::optional<Duration> staleness = {};

  template <typename Response>
  void Tell(Response& response) const {
    response.set_read(mode);
    if (staleness.has_value()) response.mutable_header()->set_staleness_us(ToMicrosecondsUp(*staleness));
  }
};

class Reader {
 public:
  // Called without a failure as soon as the state may be read.
  using OnEnd = std::function<void(const std::optional<Failure>&, const Assurance&)>;

  // All references must outlive the reader.
  Reader(Scheduler& loop, paxos::Node& node, const kv::StateMachine& machine, const Leadership& leadership,
         WaitingRoom& room)
      : loop_(loop), node_(node), machine_(machine), leadership_(leadership), room_(room) {}

  // Nothing unless the state may be read right now.
  std::optional<Assurance> MayReadNow(const ReadRequest& request);
  // Waits until the state may be read. Calls `done` exactly once, possibly before it returns.
  void Start(const ReadRequest& request, OnEnd done);
  // Goes on with the reads whose revision has come. Call it after each turn of the node.
  void AfterTurn();
  // Ends reads that wait for a leader. Those under way go on.
  void Close() { is_closing_ = true; }

  // How many were served from this node's state in a mode that needs no leader.
  uint64_t stale_reads() const { return stale_reads_; }

 private:
  class Read;
  using Behind = std::multimap<uint64_t, std::shared_ptr<Read>>;

  uint64_t revision() const { return machine_.state().revision; }
  bool HasForeignToken(const ReadRequest& request) const;
  bool AwaitsJump(const ReadRequest& request) const;
  Assurance Assure(const ReadRequest& request, const ReadVerdict& verdict);

  Scheduler& loop_;
  paxos::Node& node_;
  const kv::StateMachine& machine_;
  const Leadership& leadership_;
  WaitingRoom& room_;
  Behind behind_;  // by the revision that they wait for
  uint64_t stale_reads_ = 0;
  bool is_closing_ = false;
};

}  // namespace decree::rpc
