#pragma once
// The key-value service of a node. It receives requests from calls and pipelines, checks them, and answers them.
// rpc/README.md follows a put and a get through it, and says what it takes to add a method.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "decree/v1/kv.pb.h"
#include "kv/state_machine.h"
#include "paxos/node/node.h"
#include "rpc/kv/leadership.h"
#include "rpc/kv/pipeline_service.h"
#include "rpc/kv/reader.h"
#include "rpc/kv/restore_jump.h"
#include "rpc/kv/scans.h"
#include "rpc/kv/waiting_room.h"
#include "rpc/kv/writer.h"
#include "rpc/loop/admission.h"
#include "rpc/loop/background_threads.h"
#include "rpc/loop/budget.h"
#include "rpc/loop/call.h"
#include "rpc/loop/event_loop.h"
#include "rpc/loop/methods.h"
#include "rpc/peer/forwarder.h"
#include "rpc/peer/peer_service.h"

namespace decree::rpc {

class KvService {
 public:
  // The limits on requests under way and on their answers.
  struct Bounds {
    Admission& admission;  // for clients' requests
    Admission& forwarded;  // for requests that other nodes forward
    Budget& answers;
    Duration queue_delay = Milliseconds(50);  // the target of the line of writes
  };

  // All references must outlive the service, and `bounds` also the node. The service is offered at the port that has
  // these methods. `must_jump`: see restore_jump.h.
  KvService(EventLoop& loop, Methods& methods, paxos::Node& node, kv::StateMachine& machine, Forwarder& forwarder,
            const Bounds& bounds, bool must_jump = false);

  // Serves a write that another node has forwarded.
  void OnForwarded(PeerService::ForwardedCall call);
  // Sends the answers that are ready. Call it before each turn of the node, which takes as long as the disk does.
  void BeforeTurn();
  // Goes on with requests that waited for the node. Call it after each of its turns.
  void AfterTurn();
  // Takes no more requests off the pipelines, which end when their requests under way are answered.
  void ClosePipelines() { pipelines_.Close(); }
  // Refuses new requests and those that wait for a leader. Those under way go on.
  void Close();
  // Whether requests have arrived that were not admitted yet.
  bool has_unserved() const { return pipelines_.has_unserved(); }
  // Whether this node has a usable store and reaches a quorum, so that a load balancer should send it requests. An
  // election does not change it.
  bool IsReady() const;
  uint64_t stale_reads() const { return reader_.stale_reads(); }
  v1::WriteCounts write_counts() const { return writer_.Counts(); }
  // What is wrong, for the operator.
  std::vector<std::string> Problems() const;

 private:
  using OutcomeCall = CallPtr<v1::OutcomeRequest, v1::OutcomeResponse>;

  // Serves a unary method.
  template <typename Request, typename Response>
  void Offer(Methods& methods, const std::string& name);
  void OfferStreamRange(Methods& methods, Budget& answers);
  void OnPipelined(const std::shared_ptr<PipelineService::Stream>& stream, PipelineService::Timing timing,
                   v1::PipelinedRequest& wire, Admission::Place place);

  // ---- What each method does with a call ----

  // Serves a write. Methods that are not writes have overloads of their own.
  template <typename Request, typename Response>
  void Serve(CallPtr<Request, Response> call);
  void Serve(CallPtr<v1::GetRequest, v1::GetResponse> call);
  void Serve(RangeCall call, Scans::SendPart send_part = nullptr);
  void Serve(HistoryCall call);
  void Serve(TxnCall call);
  void Serve(OutcomeCall call);
  void Serve(CallPtr<v1::OpenSessionRequest, v1::OpenSessionResponse> call);

  void OpenSession(const CallPtr<v1::OpenSessionRequest, v1::OpenSessionResponse>& call);
  template <typename Request, typename Response>
  void ServeWrite(const CallPtr<Request, Response>& call, v1::Command command);
  // Calls `answer` with an `Assurance` as soon as the state may be read, or fails the call.
  template <typename Request, typename Response, typename AnswerIt>
  void WhenFresh(const ReadRequest& read, const CallPtr<Request, Response>& call, AnswerIt answer);
  // Lets a request in that names its read mode, and does the same. `check` is the result of validating it.
  template <typename Request, typename Response, typename AnswerIt>
  void ServeRead(const CallPtr<Request, Response>& call, const Status& check, AnswerIt answer);
  template <typename Request, typename Response>
  void AnswerWrite(const CallPtr<Request, Response>& call, const WriteEnd& end);
  // `was_brought`: the record was read into memory for this call.
  void AnswerGet(const CallPtr<v1::GetRequest, v1::GetResponse>& call, bool was_brought = false);
  void BringForGet(const CallPtr<v1::GetRequest, v1::GetResponse>& call);
  void FillGet(std::optional<kv::KeyRecord> record, Call<v1::GetRequest, v1::GetResponse>& call);
  void AnswerOutcome(const OutcomeCall& call);
  // Ends a call whose response is complete, except for the records that `result` tells. Another node may have carried
  // the write out, so this waits until they are here, and then until there is room for them.
  template <typename Request, typename Response>
  void FinishTelling(const CallPtr<Request, Response>& call, const v1::CommandResult& result);
  template <typename Request, typename Response>
  void TellWhenRoom(const CallPtr<Request, Response>& call, const v1::CommandResult& result);
  template <typename Request, typename Response>
  void BringRecords(const CallPtr<Request, Response>& call, const v1::CommandResult& result);
  // For an answer from this node's state as it is now.
  void FillOwnHeader(v1::ResponseHeader& header) const;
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

  EventLoop& loop_;
  paxos::Node& node_;
  kv::StateMachine& machine_;
  Admission& admission_;
  Admission& forwarded_;
  RestoreJump jump_;
  Leadership leadership_;
  WaitingRoom room_;
  Writer writer_;
  Reader reader_;
  BackgroundThreads lookups_;  // reads records into memory
  Scans scans_;
  PipelineService pipelines_;
  uint64_t leadership_changes_ = 0;
  bool has_seen_leader_ = false;
};

}  // namespace decree::rpc
