#pragma once
// The key-value service of a node. It checks requests and answers them, whatever protocol they came by.
// rpc/README.md follows a put and a get through it, and says what it takes to add a method.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "decree/v1/coordination.pb.h"
#include "decree/v1/kv.pb.h"
#include "kv/state_machine.h"
#include "paxos/node/node.h"
#include "rpc/limits/admission.h"
#include "rpc/loop/executor.h"
#include "rpc/loop/scheduler.h"
#include "rpc/service/auth/access_control.h"
#include "rpc/service/call.h"
#include "rpc/service/forwarded_call.h"
#include "rpc/service/forwarder.h"
#include "rpc/service/kv/leadership.h"
#include "rpc/service/kv/reader.h"
#include "rpc/service/kv/restore_jump.h"
#include "rpc/service/kv/scans.h"
#include "rpc/service/kv/waiting_room.h"
#include "rpc/service/kv/writer.h"

namespace decree::rpc {

class KvService {
 public:
  using OutcomeCall = CallPtr<v1::OutcomeRequest, v1::OutcomeResponse>;

  struct Resources {
    Admission& admission;                     // for clients' requests
    Admission& forwarded;                     // for requests that other nodes forward
    Executor& lookups;                        // reads single records
    Executor& scans;                          // reads ranges, one at a time
    Duration queue_delay = Milliseconds(50);  // the target of the line of writes
  };

  // All references must outlive the service, and the admissions also the node. `must_jump`: see restore_jump.h.
  KvService(Scheduler& loop, paxos::Node& node, kv::StateMachine& machine, Forwarder& forwarder,
            const Resources& resources, bool must_jump = false);

  // Serves a write. Methods that are not writes have overloads of their own.
  template <typename Request, typename Response>
  void Serve(CallPtr<Request, Response> call);
  void Serve(CallPtr<v1::GetRequest, v1::GetResponse> call);
  void Serve(RangeCall call, Scans::SendPart send_part = nullptr);
  void Serve(HistoryCall call);
  void Serve(TxnCall call);
  void Serve(OutcomeCall call);
  void Serve(CallPtr<v1::OpenSessionRequest, v1::OpenSessionResponse> call);
  void Serve(CallPtr<v1::GrantLeaseRequest, v1::GrantLeaseResponse> call);
  // Serves a write that another node has forwarded.
  void OnForwarded(const ForwardedCall& call);
  // The error for a large write that is not worth reading, if writes are being shed.
  std::optional<Failure> ShedUnread() { return writer_.ShedUnread(); }

  // Forwards the writes that have gathered. Call it before each turn of the node, which takes as long as the disk does.
  void BeforeTurn() { writer_.BeforeTurn(); }
  // Goes on with requests that waited for the node. Call it after each of its turns.
  void AfterTurn();
  // The error for requests that were not read because this node shuts down.
  Failure ShutdownError() const { return leadership_.WithLeader(leadership_.Closing()); }
  // Refuses new requests and those that wait for a leader. Those under way go on.
  void Close();
  // Whether this node has a usable store and reaches a quorum, so that a load balancer should send it requests. An
  // election does not change it.
  bool IsReady() const;
  // ---- For the services on top of this one ----

  // Admits a request and returns the time that it has left, or rejects it and returns nothing. `check` is the result of
  // validating the request.
  std::optional<Duration> Admit(CallBase& call, const Status& check) { return LetIn(call, check); }
  // Admits, authorizes and executes a write. Fails the call, instead of calling `done`, if the write does not start.
  void Write(const AnyCallPtr& call, v1::Command command, bool no_forwarding, Writer::OnEnd done);
  // Admits the call, and runs `read` once the local state has every acknowledged write. Otherwise it fails the call.
  void WhenLinearizable(const AnyCallPtr& call, std::function<void()> read);
  // For an answer from this node's state as it is now.
  void FillOwnHeader(v1::ResponseHeader& header) const;
  // The newest revision that this node has applied or acknowledged. A follower acknowledges a write before applying it.
  // A node that cannot catch up counts only what it has applied.
  uint64_t NewestRevision() const;
  const Leadership& leadership() const { return leadership_; }
  Writer& writer() { return writer_; }
  AccessControl& access() { return access_; }

  uint64_t stale_reads() const { return reader_.stale_reads(); }
  v1::WriteCounts write_counts() const { return writer_.Counts(); }
  // What is wrong, for the operator.
  std::vector<std::string> Problems() const;

 private:
  // Runs `then` once the cluster has its id, or fails the call.
  void WhenBegun(const AnyCallPtr& call, std::function<void()> then);
  uint64_t IdBase() const;
  void OpenSession(const CallPtr<v1::OpenSessionRequest, v1::OpenSessionResponse>& call);
  template <typename Request, typename Response>
  void ServeWrite(const CallPtr<Request, Response>& call, v1::Command command);
  // Calls `answer` with an `Assurance` as soon as the state may be read, or fails the call.
  template <typename Request, typename Response, typename AnswerIt>
  void WhenFresh(const ReadRequest& read, const CallPtr<Request, Response>& call, AnswerIt answer);
  // Lets a request in that names its read mode, and does the same. `check` is the result of validating it.
  // `answer` must check the rights again when it reads.
  template <typename Request, typename Response, typename CheckRights, typename AnswerIt>
  void ServeRead(const CallPtr<Request, Response>& call, const Status& check, CheckRights check_rights,
                 AnswerIt answer);
  template <typename Request, typename Response>
  void AnswerWrite(const CallPtr<Request, Response>& call, const WriteEnd& end);
  // `was_brought`: the record was read into memory for this call.
  void AnswerGet(const CallPtr<v1::GetRequest, v1::GetResponse>& call, bool was_brought = false);
  void BringForGet(const CallPtr<v1::GetRequest, v1::GetResponse>& call);
  void FillGet(std::optional<kv::KeyRecord> record, Call<v1::GetRequest, v1::GetResponse>& call);
  void AnswerOutcome(const OutcomeCall& call);
  // Null, or a test of whether the caller may still see these records.
  std::function<bool(const kv::Records&)> RecordFilterOf(const Requester& caller);
  // Ends a call whose response is complete, except for the records that `result` tells. Another node may have carried
  // the write out, so this waits until they are here, and then until there is room for them.
  template <typename Request, typename Response>
  void FinishTelling(const CallPtr<Request, Response>& call, const v1::CommandResult& result);
  template <typename Request, typename Response>
  void TellWhenRoom(const CallPtr<Request, Response>& call, const v1::CommandResult& result);
  template <typename Request, typename Response>
  void BringRecords(const CallPtr<Request, Response>& call, const v1::CommandResult& result);
  // Whether this node's state has come as far as the records that `result` tells.
  bool HasRecords(const v1::CommandResult& result) const;

  // ---- The door ----

  // Admits a request and returns the time that it has left, or refuses it and returns nothing. `check` is the result of
  // validating the request.
  template <typename AnyCall>
  std::optional<Duration> LetIn(AnyCall& call, const Status& check);
  // Why a request that needs a place at `admission` is refused; nothing if it is admitted.
  std::optional<Failure> WhyNotIn(const Status& check, Duration time_left, bool has_place,
                                  const Admission& admission) const;

  Scheduler& loop_;
  paxos::Node& node_;
  kv::StateMachine& machine_;
  Admission& admission_;
  Admission& forwarded_;
  Executor& lookups_;
  RestoreJump jump_;
  Leadership leadership_;
  WaitingRoom room_;
  Writer writer_;
  Reader reader_;
  AccessControl access_;
  Scans scans_;
  uint64_t leadership_changes_ = 0;
  uint64_t acknowledged_ = 0;
  bool has_seen_leader_ = false;
};

}  // namespace decree::rpc
