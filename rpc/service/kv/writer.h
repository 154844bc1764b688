#pragma once
// Sees a write through: into the log if this node leads, to the leader otherwise, and through changes of leader.
//
//   at the leader       it waits in line for a slot, is proposed, and ends when it has been applied
//   at a follower       it waits in the same line, is forwarded, and the leader's result or failure is passed on
//   without a leader    it waits for one, for as long as a change of leader may take
//   with a full leader  it waits, and tries again
//   without a quorum    the client is told at once to ask another node, or waits if it would not retry
//
// The line (write_line.h) moves as fast as disks, peers and the state machine take writes. A write is dropped at its
// turn if its client has gone, or would not have the answer in time.
//
// A failure always says whether the write may have been carried out. After an attempt that may have succeeded, a write
// is only sent again if it belongs to a session.
//
// When a client repeats a request of its session, nothing is added to the log: the repeat waits for the copy under way,
// or is answered from the session's table by the leader. Otherwise copies would crowd out everybody else whenever
// answers take longer than clients wait.
//
// Some small commands cause much work where they are applied (kv/operations/needs.h). The leader proposes only a few of
// them at a time, by client in turn, so that no slot takes long and other writes pass them (rule 12).
//
// For the loop's thread.

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"

#include "decree/v1/admin.pb.h"
#include "decree/v1/log.pb.h"
#include "kv/state_machine.h"
#include "paxos/node/node.h"
#include "rpc/common/failure.h"
#include "rpc/limits/fair_line.h"
#include "rpc/loop/scheduler.h"
#include "rpc/service/call.h"
#include "rpc/service/forwarder.h"
#include "rpc/service/kv/leadership.h"
#include "rpc/service/kv/service_time.h"
#include "rpc/service/kv/waiting_room.h"
#include "rpc/service/kv/write_line.h"

namespace decree::rpc {

struct WriteOptions {
  // The write came from another node, which will go on by itself if this node does not lead.
  bool was_forwarded = false;
  // The client wants to be told who leads, rather than have the write forwarded.
  bool no_forwarding = false;
  Duration time_left;
  // How long it had waited at this node, and on its way here, before it was admitted.
  Duration waited = Duration::zero();
  Origin origin;
  // Whether it is a call of its own, which has no place in an order.
  bool is_single = false;
  // See `CallerIdentity`.
  bool never_retries = false;
  bool waits_for_leader = false;
  // Null if it is not known when the client goes. It must live as long as the write's `done`.
  const Requester* requester = nullptr;
};

// How a write ended.
struct WriteEnd {
  std::optional<Failure> failure;
  // On success: the node that has carried the write out, and its state machine's result, parsed and as bytes. It is no
  // refusal.
  paxos::NodeId node;
  v1::CommandResult result;
  std::string result_bytes;
  Time dispatched = kTimeNever;  // when it last left the queue
};

class Writer final : private paxos::CommandSource {
 public:
  using OnEnd = std::function<void(WriteEnd&)>;

  // All references must outlive the writer. `queue_delay` is the target of its line.
  Writer(Scheduler& loop, paxos::Node& node, const kv::StateMachine& machine, const Leadership& leadership,
         WaitingRoom& room, Forwarder& forwarder, Duration queue_delay);
  ~Writer() override { node_.DrawCommandsFrom(nullptr); }

  // Begins a write. `command` must have been checked, and is left unchanged. Calls `done` exactly once, possibly before
  // it returns. `caller` is the address of the client, or the id of the node that has forwarded it.
  void Start(v1::Command& command, const std::string& caller, const WriteOptions& options, OnEnd done);
  // Call it when another node leads, or none.
  void OnLeadershipChanged();
  // Call them before and after each turn of the node.
  void BeforeTurn() { ForwardSome(); }
  void AfterTurn();
  // Ends writes that are waiting. Those under way go on.
  void Close();

  v1::WriteCounts Counts() const;
  // Whether writes were lately refused because too many were waiting.
  bool IsOverloaded() const;
  // The refusal for a write that is not even read, if the line is refusing others just now.
  std::optional<Failure> ShedUnread();

 private:
  class Write;
  using RequestId = std::pair<uint64_t, uint64_t>;  // session and number
  struct Waiter {
    Waiter(const WriteOptions& how, Time by, OnEnd end) : options(how), answer_by(by), done(std::move(end)) {}
    const WriteOptions options;
    const Time answer_by;
    OnEnd done;
    std::optional<Timer> deadline;
  };

  bool HasCommands() const override;
  void Supply(size_t bytes) override;
  // Moves the line at a node that does not lead.
  void ForwardSome();
  void Forget(const Write& write);
  // Tries again in a moment.
  void TryLater(std::shared_ptr<Write> write);

  Scheduler& loop_;
  paxos::Node& node_;
  const kv::StateMachine& machine_;
  const Leadership& leadership_;
  WaitingRoom& room_;
  Forwarder& forwarder_;
  Timer give_up_timer_;  // ends the wait for answers of a former leader
  std::vector<std::shared_ptr<Write>> to_try_;
  Timer try_timer_;
  WriteLine line_;
  size_t proposed_weight_ = 0;  // of the writes that were proposed and have not ended
  ServiceTime service_time_;
  FairLine work_line_;
  v1::WriteCounts counts_;
  Time shed_at_ = Time::min();
  // Requests of sessions that have not ended.
  absl::flat_hash_map<RequestId, Write*> under_way_;
  std::list<Waiter> ended_;  // since the last turn, because a timer must outlive its own action
  bool is_closing_ = false;
};

}  // namespace decree::rpc
