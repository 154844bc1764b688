// The life of a client, and how each kind of request enters its core.

#include "decree/client.h"

#include <thread>
#include <type_traits>
#include <utility>

#include "kv/transaction_shape.h"
#include "rpc/client/core/client_core.h"
#include "rpc/client/core/methods.h"
#include "rpc/client/core/process_state.h"
#include "rpc/common/host_port.h"
#include "rpc/common/read_modes.h"

namespace decree {
namespace rpc {
namespace {

// How long a node may take to catch up with what the client has seen, for a read that has asked only for a stale
// answer.
constexpr uint64_t kCatchUpMaxUs = ToMicrosecondsUp(kCatchUpMax);

// Gives the read its mode and its token.
template <typename Request>
Operation::Kind PrepareRead(Request& request, const CallOptions& call, const ClientCore& core) {
  const ReadOptions& read = call.read.has_value() ? *call.read : core.options().read;
  if (call.read.has_value() || !(request.has_read() || request.has_freshness())) read.ApplyTo(request);
  // One that the leader vouches for needs no token.
  if (!IsLocal(request.read())) return Operation::Kind::kRead;
  const bool is_stale = request.read() == v1::READ_MODE_STALE;
  if (read.monotonic) core.consistency().ApplyTo(request);
  if (is_stale && request.read() == v1::READ_MODE_AT_LEAST) request.mutable_freshness()->set_wait_max_us(kCatchUpMaxUs);
  return IsLocal(request.read()) ? Operation::Kind::kLocalRead : Operation::Kind::kRead;
}

template <typename Request>
Operation::Kind Prepare(Request& request, const CallOptions& call, const ClientCore& core) {
  if constexpr (std::is_same_v<Request, v1::TxnRequest>) {
    return kv::IsReadOnly(request) ? PrepareRead(request, call, core) : Operation::Kind::kWrite;
  } else if constexpr (std::is_same_v<Request, v1::OutcomeRequest>) {
    return request.settle() || request.close() ? Operation::Kind::kRepeatable : Operation::Kind::kRead;
  } else if constexpr (requires { request.freshness(); }) {
    return PrepareRead(request, call, core);
  } else {
    return MethodOf<Request>::kKind;
  }
}

// Lets the session forget the write once the caller knows what became of it.
Callback<v1::OutcomeResponse> ReleasingAfter(Callback<v1::OutcomeResponse> done, const v1::RequestHeader& write,
                                             ClientCore& core) {
  return [done = std::move(done), session = write.session(), number = write.number(),
          &core](Result<v1::OutcomeResponse> outcome) {
    if (outcome.ok() && outcome->state() != v1::OutcomeResponse::STATE_NOT_YET) core.Release(session, number);
    done(std::move(outcome));
  };
}

// For the node at this endpoint.
template <typename Request>
CallHandle StartAt(const std::shared_ptr<ClientCore>& core, size_t endpoint, Request request,
                   Callback<typename MethodOf<Request>::Response> done, const CallOptions& options) {
  const size_t endpoints = core->options().endpoints.size();
  if (core->IsForked()) {
    done(ForkedError());
  } else if (endpoint >= endpoints) {
    done(absl::InvalidArgumentError(StrCat("there is no endpoint ", endpoint, "; the last is ", endpoints - 1)));
  } else {
    return {core, core->Start(Operation::Kind::kOneNode, std::move(request), std::move(done), options, endpoint)};
  }
  return {};
}

}  // namespace
}  // namespace rpc

Result<std::unique_ptr<Client>> Client::Create(ClientOptions options) {
  RETURN_IF_ERROR(options.Validate());
  if (rpc::IsGrpcInherited()) return rpc::ForkedError();
  for (std::string& endpoint : options.endpoints) endpoint = rpc::EndpointAddress(endpoint);
  return std::unique_ptr<Client>(new Client(std::move(options)));
}

Client::Client(ClientOptions options) : core_(std::make_shared<rpc::ClientCore>(std::move(options))) {}

Client::~Client() {
  if (core_->IsForked()) {
    // Its thread and its connections are the parent's, so it is left as it is.
    new std::shared_ptr(std::move(core_));
  } else if (rpc::IsCallbackThread()) {
    std::thread([core = std::move(core_)] { core->Close(); }).detach();
  } else {
    core_->Close();
  }
}

const ClientOptions& Client::options() const { return core_->options(); }

Consistency& Client::consistency() const { return core_->consistency(); }

template <typename Request>
CallHandle Client::Start(Request request, Callback<ResponseTo<Request>> done, const CallOptions& options) {
  if (done == nullptr) {
    core_->Report(absl::InvalidArgumentError(
        StrCat(rpc::MethodOf<Request>::kName, ": the callback is empty, so the request was not sent")));
    return {};
  }
  if (core_->IsForked()) {
    core_->RunCallback([&] { done(rpc::ForkedError()); });
    return {};
  }
  if constexpr (std::is_same_v<Request, v1::OutcomeRequest>) {
    done = rpc::ReleasingAfter(std::move(done), request.header(), *core_);
  }
  const rpc::Operation::Kind kind = rpc::Prepare(request, options, *core_);
  return {core_, core_->Start(kind, std::move(request), std::move(done), options)};
}

void Client::GiveUp(const CallStatus& failure) {
  const v1::ErrorDetail detail = failure.detail();
  if (!core_->IsForked()) core_->Release(detail.session(), detail.number());
}

CallHandle Client::StartNodeStatus(size_t endpoint, Callback<v1::NodeStatusResponse> done, const CallOptions& options) {
  if (done != nullptr) return rpc::StartAt(core_, endpoint, v1::NodeStatusRequest(), std::move(done), options);
  core_->Report(absl::InvalidArgumentError("status: the callback is empty, so the request was not sent"));
  return {};
}

Future<v1::NodeStatusResponse> Client::AsyncNodeStatus(size_t endpoint, const CallOptions& options) {
  return Future<v1::NodeStatusResponse>::Of(
      [&](auto done) { return StartNodeStatus(endpoint, std::move(done), options); });
}

Result<v1::ReadBackupResponse> Client::ReadBackup(size_t endpoint, v1::ReadBackupRequest request,
                                                  const CallOptions& options) {
  if (rpc::IsCallbackThread()) return rpc::WouldBlockError();
  const auto start = [&](auto done) {
    return rpc::StartAt(core_, endpoint, std::move(request), std::move(done), options);
  };
  return Future<v1::ReadBackupResponse>::Of(start).Get();
}

template CallHandle Client::Start(v1::GetRequest, Callback<v1::GetResponse>, const CallOptions&);
template CallHandle Client::Start(v1::RangeRequest, Callback<v1::RangeResponse>, const CallOptions&);
template CallHandle Client::Start(v1::HistoryRequest, Callback<v1::HistoryResponse>, const CallOptions&);
template CallHandle Client::Start(v1::PutRequest, Callback<v1::PutResponse>, const CallOptions&);
template CallHandle Client::Start(v1::PutIfAbsentRequest, Callback<v1::PutIfAbsentResponse>, const CallOptions&);
template CallHandle Client::Start(v1::CompareAndSwapRequest, Callback<v1::CompareAndSwapResponse>, const CallOptions&);
template CallHandle Client::Start(v1::DeleteRequest, Callback<v1::DeleteResponse>, const CallOptions&);
template CallHandle Client::Start(v1::CompareAndDeleteRequest, Callback<v1::CompareAndDeleteResponse>,
                                  const CallOptions&);
template CallHandle Client::Start(v1::DeleteRangeRequest, Callback<v1::DeleteRangeResponse>, const CallOptions&);
template CallHandle Client::Start(v1::AddRequest, Callback<v1::CounterResponse>, const CallOptions&);
template CallHandle Client::Start(v1::MaxRequest, Callback<v1::CounterResponse>, const CallOptions&);
template CallHandle Client::Start(v1::MinRequest, Callback<v1::CounterResponse>, const CallOptions&);
template CallHandle Client::Start(v1::AppendRequest, Callback<v1::AppendResponse>, const CallOptions&);
template CallHandle Client::Start(v1::TxnRequest, Callback<v1::TxnResponse>, const CallOptions&);
template CallHandle Client::Start(v1::OutcomeRequest, Callback<v1::OutcomeResponse>, const CallOptions&);
template CallHandle Client::Start(v1::GrantLeaseRequest, Callback<v1::GrantLeaseResponse>, const CallOptions&);
template CallHandle Client::Start(v1::RenewLeasesRequest, Callback<v1::RenewLeasesResponse>, const CallOptions&);
template CallHandle Client::Start(v1::RevokeLeaseRequest, Callback<v1::RevokeLeaseResponse>, const CallOptions&);
template CallHandle Client::Start(v1::GetLeaseRequest, Callback<v1::GetLeaseResponse>, const CallOptions&);
template CallHandle Client::Start(v1::ListLeasesRequest, Callback<v1::ListLeasesResponse>, const CallOptions&);
template CallHandle Client::Start(v1::CompactRequest, Callback<v1::CompactResponse>, const CallOptions&);
template CallHandle Client::Start(v1::TransferLeadershipRequest, Callback<v1::TransferLeadershipResponse>,
                                  const CallOptions&);
template CallHandle Client::Start(v1::ChangeMembersRequest, Callback<v1::ChangeMembersResponse>, const CallOptions&);
template CallHandle Client::Start(v1::ClearAlarmsRequest, Callback<v1::ClearAlarmsResponse>, const CallOptions&);
template CallHandle Client::Start(v1::JumpRevisionRequest, Callback<v1::JumpRevisionResponse>, const CallOptions&);
template CallHandle Client::Start(v1::GetAuthRequest, Callback<v1::GetAuthResponse>, const CallOptions&);
template CallHandle Client::Start(v1::ChangeAuthRequest, Callback<v1::ChangeAuthResponse>, const CallOptions&);

}  // namespace decree
