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

#include "absl/functional/function_ref.h"
#include "decree/options.h"
#include "rpc/client/core/attempt_error.h"
#include "rpc/client/core/client_loop.h"
#include "rpc/client/core/methods.h"
#include "rpc/client/core/operation.h"
#include "rpc/client/core/process_state.h"
#include "rpc/client/policy/backoff.h"
#include "rpc/client/policy/distances.h"
#include "rpc/client/policy/endpoints.h"
#include "rpc/client/policy/retry_budget.h"
#include "rpc/client/policy/session_numbers.h"
#include "rpc/client/policy/write_time.h"

namespace decree::rpc {

// A longer time limit counts as this one, so that deadlines do not overflow.
inline constexpr Duration kTimeoutMax = std::chrono::hours(24 * 365);
// For a read that has asked only for a stale answer: how long a node may take to catch up with what the client has
// seen.
inline constexpr Duration kCatchUpMax = Milliseconds(100);

// All that is public is thread-safe.
class ClientCore {
 public:
  // `options` must be valid. `Close` must be called before it is destroyed.
  explicit ClientCore(ClientOptions options);
  ClientCore(const ClientCore&) = delete;
  ClientCore& operator=(const ClientCore&) = delete;

  // ---- These are safe in a forked process too ----

  const ClientOptions& options() const { return options_; }
  Consistency& consistency() const { return *seen_; }
  bool IsForked() const { return fork_count_ != ForkCount(); }
  void Cancel(uint64_t id);
  // Tells the application of an error that no callback can take.
  void Report(const Status& error) const;
  // Runs code of the application's, and reports what it throws.
  void RunCallback(absl::FunctionRef<void()> callback) const;

  // ---- These are not ----

  // Returns the request's id. `endpoint` is for Kind::kOneNode.
  template <typename Request>
  uint64_t Start(Operation::Kind kind, Request request, Callback<typename MethodOf<Request>::Response> done,
                 const CallOptions& call, size_t endpoint = 0) {
    const bool may_take_long = MayTakeLong(request);
    const bool waits_briefly = WaitsBriefly(request);
    const bool changes_cluster = ChangesCluster(request);
    OperationPtr operation = MakeOperation(kind, std::move(request), std::move(done));
    operation->endpoint = endpoint;
    operation->changes_cluster = changes_cluster;
    operation->may_be_hedged = kind == Operation::Kind::kLocalRead;
    operation->may_take_long = may_take_long;
    operation->waits_briefly = waits_briefly;
    return Submit(std::move(operation), call);
  }
  // Nobody will ask for the outcome of this write any more.
  void Release(uint64_t session, uint64_t number);
  // Cancels requests under way, and waits for their callbacks. Not on the loop's thread.
  void Close();
  // For calls that bypass the core.
  std::shared_ptr<EndpointStubs> StubsOf(size_t endpoint) const { return lines_[endpoint].channel->Get(); }
  LoginToken Token();
  // Makes the next request log in, unless the token has changed since.
  void DropToken(const LoginToken& rejected);

 private:
  using OperationPtr = std::unique_ptr<Operation>;
  // Two values and some keys. A larger request goes as a call of its own: if gRPC refuses it, no other request fails
  // with it.
  static constexpr size_t kPipelinedBytesMax = (2 << 20) + (16 << 10);
  // The memory that a request takes beside its own bytes.
  static constexpr size_t kOverheadBytes = 1024;

  std::unique_ptr<Pipeline> MakePipeline(EndpointChannel& channel);

  struct Work {
    std::vector<Operation*> send;
    std::vector<uint64_t> abandon;  // ids
    std::vector<std::pair<OperationPtr, Status>> end;
  };

  template <typename Request, typename Method = MethodOf<Request>>
  OperationPtr MakeOperation(Operation::Kind kind, Request request, Callback<typename Method::Response> done) {
    const auto on_attempt_ended = [this](Operation& operation) { OnAttemptEnded(operation); };
    if constexpr (kIsPipelined<Request>) {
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
  };

  // When a read is sent to one more node.
  struct HedgeDue {
    Time at;
    uint64_t id;
  };
  // What tells a node that is busy, or was given too little time, from one that has stopped.
  struct Signs {
    Time heard_at = Time::min();         // when it last answered anything
    Time unanswered_since = kTimeNever;  // when the first attempt was sent that has timed out since then
    Time probed_at = kTimeNever;         // when it was asked for a sign of life since then
  };

  uint64_t Submit(OperationPtr operation, const CallOptions& call);
  void CancelUpon(const std::stop_token& stop, uint64_t id);
  void OnCancelled(uint64_t id);
  void Abandon(uint64_t id);
  void OnHedgesDue();
  void OnCatchUpTimePassed(uint64_t id);
  void OnAttemptEnded(Operation& operation);
  void OnPauseEnded(uint64_t id);
  void OnScoutDue();
  void OnParkedForLong(uint64_t id);
  // Called when an attempt should have connected by now to an endpoint that has not worked yet.
  void OnConnectTimePassed(uint64_t id, int attempt);
  void OnSessionOpened(const StatusOr<v1::OpenSessionResponse>& response);
  void OnSessionNotOpened(const Status& status, Work& work);
  void OnWaitedForSession(uint64_t id);
  void OnLoggedIn(const StatusOr<v1::AuthenticateResponse>& response);
  void OnWaitedForLogin(uint64_t id);
  void OnProbed(size_t endpoint, Time sent_at, const StatusOr<v1::NodeStatusResponse>& status);
  // Lets the reads that wait for probes look again.
  void OnSurveyNews();
  void CloseSession();
  void AwaitAllEnded();
  // Must be called without the lock.
  void Do(Work& work);

  // ---- Under the lock ----

  Operation& Add(OperationPtr operation);
  // Null if it has ended.
  Operation* Find(uint64_t id) const;
  bool HasRoomFor(const Operation& operation) const;
  // Why the operation is not even begun, if so.
  std::optional<AttemptError> WhyNotAdmit(const Operation& operation, const CallOptions& call) const;
  // Ends the operation with `error` as soon as its attempt allows.
  void Abort(Operation& operation, AttemptError error, Work& work);
  void Begin(Operation& operation, Work& work);
  void Send(Operation& operation, Time now, Work& work);
  // True if the operation must wait for a token.
  bool AwaitsLogin(Operation& operation, Work& work);
  void LogIn(Work& work);
  // Whether the operation goes on with a new token.
  bool RenewToken(Operation& operation, const AttemptError& error, Work& work);
  // Gives the write a number in the session. False if it must wait for a session.
  bool EnterSession(Operation& operation, Work& work);
  void OpenSession(Work& work);
  AttemptError WhyNoSession() const;
  uint64_t FloorFor(const Operation& operation, Time now);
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
  void ExpectHedge(const Operation& read, Time now);
  // Whether the node that a read was last sent to has left a probe unanswered. Sends one if none is out.
  bool IsAtSilentNode(const Operation& read, Time now, Work& work);
  void Hedge(Operation& read, Time now, Work& work);
  std::optional<size_t> ChooseForHedge(const Operation& read, Time now) const;
  void OnHedgeAnswered(Operation& hedge, Work& work);
  // Notes a node's refusal of a read or of its hedge, if that is for lack of the token's revision.
  void NoteBehind(const Operation& operation, const AttemptError& error, Time now);
  void OnAnswered(Operation& operation, Time now, Work& work);
  void OnFailed(Operation& operation, Time now, Work& work);
  // Why the attempt has failed, and whether its node is to blame.
  AttemptError Diagnose(const Operation& operation, Time now);
  void Retry(Operation& operation, const AttemptError& error, Time now, Work& work);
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
  const uint32_t fork_count_ = ForkCount();
  const std::shared_ptr<Consistency> seen_;
  std::vector<EndpointLines> lines_;

  std::mutex mutex_;
  std::condition_variable all_ended_;
  std::condition_variable_any has_room_;
  size_t waiting_for_room_ = 0;  // threads
  Endpoints endpoints_;
  std::vector<Signs> signs_;            // by endpoint
  std::vector<WriteTime> write_times_;  // by endpoint
  Distances distances_;
  RetryBudget budget_;
  RetryBudget hedge_budget_;
  Jitter jitter_;

  std::unordered_map<uint64_t, OperationPtr> operations_;  // By id: all that have not ended.
  LoginToken token_;
  bool trims_password_ = false;              // The password was rejected with the blanks at its end.
  uint64_t logging_in_ = 0;                  // the operation that logs in, or 0
  std::vector<uint64_t> waiting_for_login_;  // ids; some may have ended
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
  std::deque<HedgeDue> hedges_due_;     // in order; a timer is set for the first
  bool is_scout_set_ = false;
  uint64_t next_id_ = 1;
  size_t pending_bytes_ = 0;
  size_t ending_ = 0;  // Removed from `operations_`, but the callback has not returned.
  bool is_closing_ = false;

  ClientLoop loop_;  // Last: its thread uses all of the above.
};

}  // namespace decree::rpc
