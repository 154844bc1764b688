#pragma once
// The client's methods: the name of each, how its requests are sent, and what its answers mean. A new method needs one
// more struct here, and a line each in decree/requests.h and at the end of client.cc.

#include <memory>
#include <type_traits>
#include <utility>

#include <grpc/support/time.h>
#include <grpcpp/client_context.h>
#include <grpcpp/support/async_unary_call.h>
#include <grpcpp/support/status.h>

#include "decree/page_keys.h"
#include "decree/requests.h"
#include "decree/v1/admin.grpc.pb.h"
#include "decree/v1/kv.grpc.pb.h"
#include "kv/transaction_shape.h"
#include "rpc/client/core/operation.h"
#include "rpc/client/core/pipeline.h"
#include "rpc/common/event.h"
#include "rpc/common/pipelined_methods.h"

namespace decree::rpc {

// ---- Methods ----

// The types of a method, deduced from the stub's function that begins a call.
template <auto kPrepareCall>
struct Method;
template <typename Stub, typename RequestType, typename ResponseType,
          std::unique_ptr<grpc::ClientAsyncResponseReader<ResponseType>> (Stub::*kPrepareCall)(
              grpc::ClientContext*, const RequestType&, grpc::CompletionQueue*)>
struct Method<kPrepareCall> {
  using Request = RequestType;
  using Response = ResponseType;
  // Unless the method names another, or the request decides.
  static constexpr auto kKind = Operation::Kind::kWrite;
  static auto Prepare(EndpointStubs& stubs, grpc::ClientContext& context, const Request& request,
                      grpc::CompletionQueue& queue) {
    if constexpr (std::is_same_v<Stub, v1::KV::Stub>) return (stubs.kv.*kPrepareCall)(&context, request, &queue);
    if constexpr (std::is_same_v<Stub, v1::Admin::Stub>) return (stubs.admin.*kPrepareCall)(&context, request, &queue);
    if constexpr (std::is_same_v<Stub, v1::Auth::Stub>) return (stubs.auth.*kPrepareCall)(&context, request, &queue);
    if constexpr (std::is_same_v<Stub, v1::Leases::Stub>)
      return (stubs.leases.*kPrepareCall)(&context, request, &queue);
  }
};

template <typename Request>
struct MethodOf;
template <>
struct MethodOf<v1::PutRequest> : Method<&v1::KV::Stub::PrepareAsyncPut> {
  static constexpr char kName[] = "put";
};
template <>
struct MethodOf<v1::DeleteRequest> : Method<&v1::KV::Stub::PrepareAsyncDelete> {
  static constexpr char kName[] = "delete";
};
template <>
struct MethodOf<v1::CompareAndSwapRequest> : Method<&v1::KV::Stub::PrepareAsyncCompareAndSwap> {
  static constexpr char kName[] = "compare-and-swap";
};
template <>
struct MethodOf<v1::CompareAndDeleteRequest> : Method<&v1::KV::Stub::PrepareAsyncCompareAndDelete> {
  static constexpr char kName[] = "compare-and-delete";
};
template <>
struct MethodOf<v1::DeleteRangeRequest> : Method<&v1::KV::Stub::PrepareAsyncDeleteRange> {
  static constexpr char kName[] = "delete-range";
};
template <>
struct MethodOf<v1::PutIfAbsentRequest> : Method<&v1::KV::Stub::PrepareAsyncPutIfAbsent> {
  static constexpr char kName[] = "put-if-absent";
};
template <>
struct MethodOf<v1::AddRequest> : Method<&v1::KV::Stub::PrepareAsyncAdd> {
  static constexpr char kName[] = "increment";
};
template <>
struct MethodOf<v1::MaxRequest> : Method<&v1::KV::Stub::PrepareAsyncMax> {
  static constexpr char kName[] = "max";
};
template <>
struct MethodOf<v1::MinRequest> : Method<&v1::KV::Stub::PrepareAsyncMin> {
  static constexpr char kName[] = "min";
};
template <>
struct MethodOf<v1::AppendRequest> : Method<&v1::KV::Stub::PrepareAsyncAppend> {
  static constexpr char kName[] = "append";
};
template <>
struct MethodOf<v1::TxnRequest> : Method<&v1::KV::Stub::PrepareAsyncTxn> {
  static constexpr char kName[] = "transaction";
};
template <>
struct MethodOf<v1::HistoryRequest> : Method<&v1::KV::Stub::PrepareAsyncHistory> {
  static constexpr char kName[] = "history";
};
template <>
struct MethodOf<v1::GetRequest> : Method<&v1::KV::Stub::PrepareAsyncGet> {
  static constexpr char kName[] = "get";
};
template <>
struct MethodOf<v1::RangeRequest> : Method<&v1::KV::Stub::PrepareAsyncRange> {
  static constexpr char kName[] = "list";
};
template <>
struct MethodOf<v1::GrantLeaseRequest> : Method<&v1::Leases::Stub::PrepareAsyncGrant> {
  static constexpr char kName[] = "grant lease";
};
template <>
struct MethodOf<v1::RevokeLeaseRequest> : Method<&v1::Leases::Stub::PrepareAsyncRevoke> {
  static constexpr char kName[] = "revoke lease";
};
template <>
struct MethodOf<v1::RenewLeasesRequest> : Method<&v1::Leases::Stub::PrepareAsyncRenew> {
  static constexpr char kName[] = "renew lease";
  static constexpr auto kKind = Operation::Kind::kRepeatable;
};
template <>
struct MethodOf<v1::GetLeaseRequest> : Method<&v1::Leases::Stub::PrepareAsyncGet> {
  static constexpr char kName[] = "get lease";
  static constexpr auto kKind = Operation::Kind::kRead;
};
template <>
struct MethodOf<v1::ListLeasesRequest> : Method<&v1::Leases::Stub::PrepareAsyncList> {
  static constexpr char kName[] = "list leases";
  static constexpr auto kKind = Operation::Kind::kRead;
};
template <>
struct MethodOf<v1::CompactRequest> : Method<&v1::KV::Stub::PrepareAsyncCompact> {
  static constexpr char kName[] = "compact";
  static constexpr auto kKind = Operation::Kind::kRepeatable;
};
template <>
struct MethodOf<v1::OpenSessionRequest> : Method<&v1::KV::Stub::PrepareAsyncOpenSession> {
  static constexpr char kName[] = "open a session";
};
template <>
struct MethodOf<v1::CloseSessionRequest> : Method<&v1::KV::Stub::PrepareAsyncCloseSession> {
  static constexpr char kName[] = "close a session";
};
template <>
struct MethodOf<v1::OutcomeRequest> : Method<&v1::KV::Stub::PrepareAsyncOutcome> {
  static constexpr char kName[] = "outcome";
};
template <>
struct MethodOf<v1::TransferLeadershipRequest> : Method<&v1::Admin::Stub::PrepareAsyncTransferLeadership> {
  static constexpr char kName[] = "leader transfer";
  static constexpr auto kKind = Operation::Kind::kLeaderOnly;
};
template <>
struct MethodOf<v1::ChangeMembersRequest> : Method<&v1::Admin::Stub::PrepareAsyncChangeMembers> {
  static constexpr char kName[] = "change the members";
  static constexpr auto kKind = Operation::Kind::kRepeatable;
};
template <>
struct MethodOf<v1::ClearAlarmsRequest> : Method<&v1::Admin::Stub::PrepareAsyncClearAlarms> {
  static constexpr char kName[] = "clear alarms";
  static constexpr auto kKind = Operation::Kind::kRepeatable;
};
template <>
struct MethodOf<v1::JumpRevisionRequest> : Method<&v1::Admin::Stub::PrepareAsyncJumpRevision> {
  static constexpr char kName[] = "jump the revision";
  static constexpr auto kKind = Operation::Kind::kRepeatable;
};
template <>
struct MethodOf<v1::AuthenticateRequest> : Method<&v1::Auth::Stub::PrepareAsyncAuthenticate> {
  static constexpr char kName[] = "log in";
};
template <>
struct MethodOf<v1::GetAuthRequest> : Method<&v1::Auth::Stub::PrepareAsyncGet> {
  static constexpr char kName[] = "list users and roles";
  static constexpr auto kKind = Operation::Kind::kRead;
};
template <>
struct MethodOf<v1::ChangeAuthRequest> : Method<&v1::Auth::Stub::PrepareAsyncChange> {
  static constexpr char kName[] = "change users or roles";
  static constexpr auto kKind = Operation::Kind::kLeaderOnly;
};
template <>
struct MethodOf<v1::ReadBackupRequest> : Method<&v1::Admin::Stub::PrepareAsyncReadBackup> {
  static constexpr char kName[] = "backup";
};
template <>
struct MethodOf<v1::NodeStatusRequest> : Method<&v1::Admin::Stub::PrepareAsyncNodeStatus> {
  static constexpr char kName[] = "";  // Its errors describe the node, and need no prefix.
};

// Sets those header fields that the request has.
template <typename Request>
void SetHeader(const v1::RequestHeader& header, Request& request) {
  if constexpr (std::is_same_v<Request, v1::OutcomeRequest>) {
    // Its session and number are those of the request in question, and already set.
    request.mutable_header()->set_no_forwarding(header.no_forwarding());
  } else if constexpr (requires { request.mutable_header(); }) {
    v1::RequestHeader& own = *request.mutable_header();  // Its guard is the caller's.
    own.set_session(header.session());
    own.set_number(header.number());
    own.set_first_unanswered(header.first_unanswered());
    own.set_no_forwarding(header.no_forwarding());
  } else if constexpr (requires { request.set_no_forwarding(true); }) {
    request.set_no_forwarding(header.no_forwarding());
  }
}

// Nodes before version 0.3.0 serve ranges as calls only, and ignore the options that they do not know. So a range
// without such options goes as a call, which all serve, and any other by pipeline, where these nodes refuse it.
inline bool SuitsPipeline(const v1::RangeRequest& request) {
  v1::RangeRequest newer = request;
  newer.clear_first();
  newer.clear_end();
  newer.clear_read();
  newer.clear_no_forwarding();
  newer.clear_revision();
  newer.clear_limit();
  return newer.ByteSizeLong() > 0;
}
// One that is far too large would end its pipeline, and with it the requests of others.
inline bool SuitsPipeline(const v1::TxnRequest& request) { return kv::CheckShape(request).ok(); }
template <typename Request>
bool SuitsPipeline(const Request&) {
  return true;
}

// A count may keep a node busy for long, and a second node would take no less.
template <typename Request>
bool MayTakeLong(const Request& request) {
  if constexpr (requires { request.count_only(); }) return request.count_only();
  return false;
}

template <typename Request>
bool WaitsBriefly(const Request& request) {
  if constexpr (requires { request.freshness(); }) return request.freshness().wait_max_us() != 0;
  return false;
}

template <typename Request>
bool ChangesCluster(const Request& request) {
  if constexpr (std::is_same_v<Request, v1::ChangeMembersRequest>) return !request.dry_run();
  return std::is_same_v<Request, v1::TransferLeadershipRequest> || std::is_same_v<Request, v1::CompactRequest> ||
         std::is_same_v<Request, v1::ClearAlarmsRequest> || std::is_same_v<Request, v1::ChangeAuthRequest>;
}

// ---- Operations ----

// What all requests of a method share, whether sent as calls or by a pipeline.
template <typename Method>
class MethodOperation : public Operation {
 public:
  using Request = typename Method::Request;
  using Response = typename Method::Response;

  MethodOperation(Kind operation_kind, Request request, OnAttemptEnded on_attempt_ended, Callback<Response> done)
      : Operation(operation_kind, Method::kName, request.ByteSizeLong()),
        request_(std::move(request)),
        on_attempt_ended_(std::move(on_attempt_ended)),
        done_(std::move(done)) {
    needs_login = !std::is_same_v<Request, v1::NodeStatusRequest> && !std::is_same_v<Request, v1::AuthenticateRequest>;
  }

  void End(const Status& status, Consistency& seen) override {
    if (done_ == nullptr) return;
    if (!status.ok()) return done_(status);
    if constexpr (requires { response_.header().token(); }) seen.Observe(response_.header());
    if constexpr (std::is_same_v<Response, v1::RangeResponse>) {
      if (!IsWellFormed(response_)) return done_(absl::InternalError("list: the node's page is malformed"));
    }
    done_(std::move(response_));
  }

  void HandOverTo(Operation& hedge) override { done_.swap(static_cast<MethodOperation&>(hedge).done_); }

 protected:
  template <typename Self>
  std::unique_ptr<Operation> MakeHedgeAs() const {
    return std::make_unique<Self>(Kind::kOneNode, request_, on_attempt_ended_, nullptr);
  }

  void EndAttempt(AttemptEnd attempt_end) {
    end = std::move(attempt_end);
    on_attempt_ended_(*this);
  }

  Request request_;
  Response response_;

 private:
  const OnAttemptEnded on_attempt_ended_;
  Callback<Response> done_;
};

// A request sent as a call of its own.
template <typename Method>
class UnaryOperation final : public MethodOperation<Method>, private Event {
 public:
  using MethodOperation<Method>::MethodOperation;

  void Prepare(const v1::RequestHeader& header) override {
    SetHeader(header, this->request_);
    context_ = std::make_unique<grpc::ClientContext>();
    AddToken(this->token, *context_);
  }

  void Send(const EndpointLines& lines, ClientLoop& loop) override {
    const Duration left = this->give_up_at - loop.Now();
    context_->set_deadline(gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC), gpr_time_from_nanos(left.count(), GPR_TIMESPAN)));
    stubs_ = lines.channel->Get();
    was_connected_ = stubs_->State() == GRPC_CHANNEL_READY;
    reader_ = Method::Prepare(*stubs_, *context_, this->request_, *loop.queue());
    reader_->StartCall();
    reader_->Finish(&this->response_, &status_, ClientLoop::Tag(*this));
  }

  void Cancel() override { context_->TryCancel(); }
  void Withdraw(const EndpointLines& lines) override {
    // Without a connection, the call has not left this process. `Send` may not have set `stubs_` yet, on its thread.
    if (lines.channel->Get()->State() != GRPC_CHANNEL_READY) Cancel();
  }
  void Abandon(const EndpointLines&) override { Cancel(); }
  std::unique_ptr<Operation> MakeHedge() const override { return this->template MakeHedgeAs<UnaryOperation>(); }

 private:
  void OnEvent(bool) override {
    if (status_.ok()) return this->EndAttempt({});
    const grpc_connectivity_state state = stubs_->State();
    const bool never_connected =
        !was_connected_ && (state == GRPC_CHANNEL_CONNECTING || state == GRPC_CHANNEL_TRANSIENT_FAILURE);
    this->EndAttempt(EndOf(status_, *context_, never_connected));
  }

  std::shared_ptr<EndpointStubs> stubs_;  // of the latest attempt
  bool was_connected_ = false;            // when it began
  grpc::Status status_;
  std::unique_ptr<grpc::ClientContext> context_;  // of the latest attempt
  std::unique_ptr<grpc::ClientAsyncResponseReader<typename Method::Response>> reader_;
};

// A request sent by its endpoint's pipeline.
template <typename Method>
class PipelinedOperation final : public MethodOperation<Method>, private Pipeline::Request {
 public:
  using MethodOperation<Method>::MethodOperation;

  void Prepare(const v1::RequestHeader& header) override { SetHeader(header, this->request_); }

  void Send(const EndpointLines& lines, ClientLoop& loop) override {
    // The loop's thread sends several requests before it flushes them together.
    if (loop.IsOwnThread()) return lines.pipeline->SendLater(*this, this->give_up_at);
    lines.pipeline->Send(*this, this->give_up_at);
  }

  void Cancel() override {}
  void Withdraw(const EndpointLines& lines) override { lines.pipeline->Withdraw(*this); }
  void Abandon(const EndpointLines& lines) override { lines.pipeline->Abandon(*this); }
  std::unique_ptr<Operation> MakeHedge() const override { return this->template MakeHedgeAs<PipelinedOperation>(); }

 private:
  using Fields = PipelinedMethodOf<typename Method::Request>;

  void Fill(v1::PipelinedRequest& wire) override {
    Fields::In(wire) = this->request_;
    MarkGuarded(wire);
  }

  void OnAnswer(v1::PipelinedResponse& answer) override {
    if (!Fields::IsIn(answer)) {
      return this->EndAttempt(
          {.status = {grpc::StatusCode::INTERNAL, "the node's response is for another kind of request"},
           .detail = {},
           .was_sent = true});
    }
    this->response_.Swap(&Fields::In(answer));
    this->EndAttempt({});
  }

  void OnFailure(AttemptEnd end) override { this->EndAttempt(std::move(end)); }
};

}  // namespace decree::rpc
