#pragma once
// Decides where each attempt of a request goes, and when it is repeated. A request that failed on the way is repeated
// after a pause until its time is up; a write without a session, only if it was certainly not carried out.
//
// A lock guards these decisions. What follows from them (sending, callbacks) is collected in `Work` and done after the
// lock is released.

#include <condition_variable>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "paxos/base/random.h"
#include "rpc/client/attempt_error.h"
#include "rpc/client/client.h"
#include "rpc/client/client_loop.h"
#include "rpc/client/distances.h"
#include "rpc/client/endpoints.h"
#include "rpc/client/methods.h"
#include "rpc/client/operation.h"
#include "rpc/client/session_numbers.h"

namespace decree::rpc {

class ClientCore {
 public:
  // `options` must be valid.
  explicit ClientCore(ClientOptions options);
  // Cancels requests under way, and waits for their callbacks.
  ~ClientCore();
  ClientCore(const ClientCore&) = delete;
  ClientCore& operator=(const ClientCore&) = delete;

  const ClientOptions& options() const { return options_; }
  const ClientLoop& loop() const { return loop_; }
  // For calls that bypass the core. Thread-safe.
  v1::KV::Stub& StubOf(size_t endpoint) const { return *lines_.at(endpoint).kv; }

  template <typename Method>
  void Start(Operation::Kind kind, typename Method::Request request, Client::Callback<typename Method::Response> done) {
    if constexpr (requires(typename Method::Response response) { response.header().token(); }) {
      if (options_.consistency != nullptr) {
        done = [this, done = std::move(done)](StatusOr<typename Method::Response> response) {
          if (response.ok()) options_.consistency->Observe(response->header());
          done(std::move(response));
        };
      }
    }
    Submit(MakeOperation<Method>(kind, std::move(request), std::move(done)));
  }
  // For the node at this endpoint.
  template <typename Method>
  void StartAt(size_t endpoint, typename Method::Request request, Client::Callback<typename Method::Response> done) {
    CHECK_LT(endpoint, lines_.size());
    OperationPtr operation = MakeOperation<Method>(Operation::Kind::kOneNode, std::move(request), std::move(done));
    operation->endpoint = endpoint;
    Submit(std::move(operation));
  }

 private:
  using OperationPtr = std::unique_ptr<Operation>;
  // Two values and some keys. A larger request goes as a call of its own: if gRPC refuses it, no other request fails
  // with it.
  static constexpr size_t kPipelinedBytesMax = (2 << 20) + (16 << 10);
  std::unique_ptr<Pipeline> MakePipeline(const std::shared_ptr<grpc::Channel>& channel);

  struct Work {
    std::vector<Operation*> send;
    std::vector<std::pair<OperationPtr, Status>> end;
  };

  template <typename Method>
  OperationPtr MakeOperation(Operation::Kind kind, typename Method::Request request,
                             Client::Callback<typename Method::Response> done) {
    const auto on_attempt_ended = [this](Operation& operation) { OnAttemptEnded(operation); };
    if constexpr (kIsPipelined<typename Method::Request>) {
      if (request.ByteSizeLong() <= kPipelinedBytesMax && SuitsPipeline(request)) {
        return std::make_unique<PipelinedOperation<Method>>(kind, std::move(request), on_attempt_ended,
                                                            std::move(done));
      }
    }
    return std::make_unique<UnaryOperation<Method>>(kind, std::move(request), on_attempt_ended, std::move(done));
  }

  // The session of new writes.
  struct Session {
    uint64_t id = 0;  // 0 if there is none
    SessionNumbers numbers;
    bool has_unknown = false;  // one of its writes has an unknown outcome, which may be asked for
  };

  void Submit(OperationPtr operation);
  void OnAttemptEnded(Operation& operation);
  void OnPauseEnded(uint64_t id);
  void OnScoutDue();
  void OnParkedForLong(uint64_t id);
  // Called when an attempt should have connected by now to an endpoint that has not worked yet.
  void OnConnectTimePassed(uint64_t id, int attempt);
  void OnSessionOpened(const StatusOr<v1::OpenSessionResponse>& response);
  void OnSessionNotOpened(const Status& status, Work& work);
  void OnWaitedForSession(uint64_t id);
  void OnProbed(size_t endpoint, Time sent_at, const StatusOr<v1::NodeStatusResponse>& status);
  // Lets the reads that wait for probes look again.
  void OnSurveyNews();
  void CloseSession();
  void AwaitAllEnded();
  // Must be called without the lock.
  void Do(Work& work);

  // ---- Under the lock ----

  Operation& Add(OperationPtr operation);
  void Begin(Operation& operation, Work& work);
  void Send(Operation& operation, Time now, Work& work);
  // Gives the write a number in the session. False if it must wait for a session.
  bool EnterSession(Operation& operation, Work& work);
  void OpenSession(Work& work);
  AttemptError WhyNoSession() const;
  uint64_t FloorFor(const Operation& operation) const;
  // Whether the operation may go on in a new session after its own has expired.
  bool RenewSession(Operation& operation, Work& work);
  // Whether it takes effect only once, however often it is sent.
  static bool IsRepeatable(const Operation& operation);
  static bool MayBeSentAgain(const Operation& operation);
  Endpoints::Choice Choose(const Operation& operation, Time now);
  Prefer PreferenceOf(const Operation& read) const;
  Endpoints::Choice ChooseForRead(const Operation& read, Time now);
  // Nothing if any endpoint will do, or none is known to be better.
  std::optional<size_t> FindPreferred(const Operation& read, Time now);
  // Sends the probes that are due. True if the read waits for the first of them.
  bool AwaitsSurvey(Operation& read, Time now, Work& work);
  void Probe(size_t endpoint, Time now, Work& work);
  void OnFailed(Operation& operation, Work& work);
  // Whether the attempt has only run out of time behind others, which its node is answering.
  bool WasBusy(const Operation& operation, const AttemptError& error, Time now) const;
  void NoteEndpoint(const Operation& operation, const AttemptError& error, Time now);
  // The time limit for an attempt.
  Duration PatienceFor(const Operation& operation, Time now) const;
  // Whether the request is sent to another endpoint at once.
  bool IsRedirected(const Operation& operation, const AttemptError& error, Time now) const;
  void Pause(Operation& operation, Work& work);
  // Whether it needs a leader, whichever node it is sent to.
  static bool NeedsLeader(const Operation& operation);
  // Lets the operation wait until a node can help again.
  void Park(Operation& operation, Work& work);
  void Unpark(Work& work);
  void SetScout(Time now);
  void EndWith(Operation& operation, const AttemptError& error, Work& work);
  void End(Operation& operation, Status status, Work& work);

  const ClientOptions options_;
  std::vector<EndpointLines> lines_;

  std::mutex mutex_;
  std::condition_variable all_ended_;
  Endpoints endpoints_;
  std::vector<Time> heard_at_;  // by endpoint: when it last answered anything
  Distances distances_;
  RetryBudget budget_;
  Random random_;

  std::unordered_map<uint64_t, OperationPtr> operations_;  // By id: all that have not ended.
  Session session_;
  uint64_t opening_ = 0;                        // the operation that opens a session, or 0
  std::optional<AttemptError> why_no_session_;  // how the latest attempt to open one ended
  std::vector<uint64_t> waiting_;               // ids of operations that wait for a session
  // Ids of operations that wait while every node says that it cannot help; some may have ended. They are sent one at a
  // time to find out, because all at once would keep the nodes from electing a leader.
  std::deque<uint64_t> parked_;
  AttemptError why_parked_;
  std::vector<uint64_t> surveyed_for_;  // ids of reads that wait for the first probes
  Time survey_ends_at_ = kTimeNever;    // Then they wait no longer.
  bool is_scout_set_ = false;
  uint64_t next_id_ = 1;
  size_t pending_bytes_ = 0;
  size_t ending_ = 0;  // Removed from `operations_`, but the callback has not returned.
  bool is_closing_ = false;

  ClientLoop loop_;  // Last: its thread uses all of the above.
};

}  // namespace decree::rpc
