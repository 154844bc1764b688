#include "rpc/client.h"

#include <utility>

#include "decree/client.h"
#include "rpc/common/legacy_status.h"

namespace decree::rpc {
namespace {

decree::ClientOptions ToCurrent(const ClientOptions& legacy) {
  decree::ClientOptions options{.endpoints = legacy.endpoints,
                                .timeout = legacy.timeout,
                                .attempt_timeout = legacy.attempt_timeout,
                                .sessions = legacy.sessions,
                                .pending_bytes_max = legacy.pending_bytes_max,
                                .broken_time = legacy.broken_time,
                                .backoff = {.base = legacy.backoff.base, .max = legacy.backoff.max},
                                .retry_budget = {.tokens_max = legacy.retry_budget.tokens_max,
                                                 .tokens_per_success = legacy.retry_budget.tokens_per_success,
                                                 .tokens_per_second = legacy.retry_budget.tokens_per_second}};
  // A stale read of 0.1.0 never waits for a node to catch up.
  options.read.monotonic = false;
  return options;
}

template <typename Response>
StatusOr<Response> Plain(Result<Response> result) {
  return std::move(static_cast<StatusOr<Response>&>(result));
}

template <typename Request, typename Response>
void Start(decree::Client& client, Request request, Client::Callback<Response> done) {
  client.Start(std::move(request),
               [done = std::move(done)](Result<Response> result) { done(Plain(std::move(result))); });
}

StatusOr<v1::StatusResponse> ToLegacy(const StatusOr<v1::NodeStatusResponse>& status) {
  if (!status.ok()) return status.status();
  return ToLegacyStatus(*status);
}

}  // namespace

Status ClientOptions::Validate() const { return ToCurrent(*this).Validate(); }

std::string PrefixEnd(std::string prefix) {
  prefix.erase(prefix.find_last_not_of('\xff') + 1);
  if (!prefix.empty()) ++prefix.back();
  return prefix;
}

StatusOr<std::unique_ptr<Client>> Client::Create(ClientOptions options) {
  ASSIGN_OR_RETURN(std::unique_ptr<decree::Client> client, decree::Client::Create(ToCurrent(options)));
  return std::unique_ptr<Client>(new Client(std::move(options), std::move(client)));
}

Client::Client(ClientOptions options, std::unique_ptr<decree::Client> client)
    : options_(std::move(options)), client_(std::move(client)) {}

Client::~Client() = default;

// ---- Asynchronous ----

void Client::Put(v1::PutRequest request, Callback<v1::PutResponse> done) {
  Start(*client_, std::move(request), std::move(done));
}

void Client::Get(v1::GetRequest request, Callback<v1::GetResponse> done) {
  Start(*client_, std::move(request), std::move(done));
}

void Client::Range(v1::RangeRequest request, Callback<v1::RangeResponse> done) {
  Start(*client_, std::move(request), std::move(done));
}

void Client::Delete(v1::DeleteRequest request, Callback<v1::DeleteResponse> done) {
  Start(*client_, std::move(request), std::move(done));
}

void Client::CompareAndSwap(v1::CompareAndSwapRequest request, Callback<v1::CompareAndSwapResponse> done) {
  Start(*client_, std::move(request), std::move(done));
}

void Client::Outcome(uint64_t session, uint64_t number, bool close, Callback<v1::OutcomeResponse> done) {
  v1::OutcomeRequest request;
  request.mutable_header()->set_session(session);
  request.mutable_header()->set_number(number);
  request.set_settle(close);
  Start(*client_, std::move(request), std::move(done));
}

void Client::TransferLeadership(uint32_t heir, Callback<v1::TransferLeadershipResponse> done) {
  v1::TransferLeadershipRequest request;
  request.set_heir(heir);
  Start(*client_, std::move(request), std::move(done));
}

void Client::NodeStatus(size_t endpoint, Callback<v1::StatusResponse> done) {
  client_->StartNodeStatus(
      endpoint, [done = std::move(done)](const Result<v1::NodeStatusResponse>& status) { done(ToLegacy(status)); });
}

// ---- Blocking ----

StatusOr<v1::PutResponse> Client::Put(std::string key, std::string value) {
  return Plain(client_->Put(std::move(key), std::move(value)));
}

StatusOr<v1::GetResponse> Client::Get(std::string key) { return Get(std::move(key), options_.read); }

StatusOr<v1::GetResponse> Client::Get(std::string key, v1::ReadMode read) {
  v1::GetRequest request;
  request.set_key(std::move(key));
  request.set_read(read);
  return Plain(client_->Get(std::move(request)));
}

StatusOr<v1::RangeResponse> Client::Range(v1::RangeRequest request) {
  return Plain(client_->Range(std::move(request)));
}

StatusOr<v1::DeleteResponse> Client::Delete(std::string key) { return Plain(client_->Delete(std::move(key))); }

StatusOr<v1::CompareAndSwapResponse> Client::CompareAndSwap(v1::CompareAndSwapRequest request) {
  return Plain(client_->CompareAndSwap(std::move(request)));
}

StatusOr<v1::OutcomeResponse> Client::Outcome(uint64_t session, uint64_t number, bool close) {
  return Plain(client_->Outcome(session, number, close));
}

StatusOr<v1::TransferLeadershipResponse> Client::TransferLeadership(uint32_t heir) {
  return Plain(client_->TransferLeadership(heir));
}

StatusOr<v1::StatusResponse> Client::NodeStatus(size_t endpoint) { return ToLegacy(client_->NodeStatus(endpoint)); }

}  // namespace decree::rpc
