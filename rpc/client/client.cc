#include "rpc/client/client.h"

#include <future>
#include <set>
#include <utility>

#include <glog/logging.h>

#include "kv/transaction_shape.h"
#include "rpc/client/client_core.h"
#include "rpc/client/methods.h"
#include "rpc/host_port.h"

namespace decree::rpc {
namespace {

using Kind = Operation::Kind;

// Waits for the result of the request that `start` starts.
template <typename Response, typename Start>
StatusOr<Response> Await(const ClientCore& core, const Start& start) {
  CHECK(!core.loop().IsOwnThread()) << "a callback must not wait for another request";
  std::promise<StatusOr<Response>> promise;
  std::future<StatusOr<Response>> answer = promise.get_future();
  start([&promise](StatusOr<Response> response) { promise.set_value(std::move(response)); });
  return answer.get();
}

Status CheckPositive(const char* name, Duration value) {
  if (value > Duration::zero()) return OkStatus();
  return absl::InvalidArgumentError(StrCat(name, " is ", ToMilliseconds(value), " ms; it must be above 0"));
}

template <typename Method>
void StartRead(ClientCore& core, typename Method::Request request, Client::Callback<typename Method::Response> done) {
  if (core.options().consistency != nullptr) core.options().consistency->ApplyTo(request);
  const Kind kind = IsLocal(request.read()) ? Kind::kLocalRead : Kind::kRead;
  core.Start<Method>(kind, std::move(request), std::move(done));
}

}  // namespace

Status ClientOptions::Validate() const {
  if (endpoints.empty()) {
    return absl::InvalidArgumentError("endpoints is empty; give HOST:PORT of one node at least");
  }
  std::set<std::string> seen;
  for (const std::string& endpoint : endpoints) {
    if (const std::string problem = AddressProblem(endpoint); !problem.empty()) {
      return absl::InvalidArgumentError(StrCat("endpoints: ", problem));
    }
    if (!seen.insert(endpoint).second) {
      return absl::InvalidArgumentError(StrCat("endpoints: ", endpoint, " is given twice"));
    }
  }
  RETURN_IF_ERROR(CheckPositive("timeout", timeout));
  RETURN_IF_ERROR(CheckPositive("attempt_timeout", attempt_timeout));
  if (broken_time < Duration::zero()) return absl::InvalidArgumentError("broken_time is negative");
  if (!v1::ReadMode_IsValid(read.mode)) {
    return absl::InvalidArgumentError(StrCat("read is ", static_cast<int>(read.mode), ", which is no mode of reading"));
  }
  return OkStatus();
}

StatusOr<std::unique_ptr<Client>> Client::Create(ClientOptions options) {
  RETURN_IF_ERROR(options.Validate());
  return std::unique_ptr<Client>(new Client(std::move(options)));
}

Client::Client(ClientOptions options) : core_(std::make_unique<ClientCore>(std::move(options))) {}

Client::~Client() = default;

const ClientOptions& Client::options() const { return core_->options(); }

// ---- Asynchronous ----

void Client::Put(v1::PutRequest request, Callback<v1::PutResponse> done) {
  core_->Start<PutMethod>(Kind::kWrite, std::move(request), std::move(done));
}

void Client::Get(v1::GetRequest request, Callback<v1::GetResponse> done) {
  StartRead<GetMethod>(*core_, std::move(request), std::move(done));
}

void Client::Range(v1::RangeRequest request, Callback<v1::RangeResponse> done) {
  StartRead<RangeMethod>(*core_, std::move(request), std::move(done));
}

void Client::History(v1::HistoryRequest request, Callback<v1::HistoryResponse> done) {
  StartRead<HistoryMethod>(*core_, std::move(request), std::move(done));
}

void Client::Delete(v1::DeleteRequest request, Callback<v1::DeleteResponse> done) {
  core_->Start<DeleteMethod>(Kind::kWrite, std::move(request), std::move(done));
}

void Client::CompareAndSwap(v1::CompareAndSwapRequest request, Callback<v1::CompareAndSwapResponse> done) {
  core_->Start<SwapMethod>(Kind::kWrite, std::move(request), std::move(done));
}

void Client::CompareAndDelete(v1::CompareAndDeleteRequest request, Callback<v1::CompareAndDeleteResponse> done) {
  core_->Start<CompareAndDeleteMethod>(Kind::kWrite, std::move(request), std::move(done));
}

void Client::DeleteRange(v1::DeleteRangeRequest request, Callback<v1::DeleteRangeResponse> done) {
  core_->Start<DeleteRangeMethod>(Kind::kWrite, std::move(request), std::move(done));
}

void Client::PutIfAbsent(v1::PutIfAbsentRequest request, Callback<v1::PutIfAbsentResponse> done) {
  core_->Start<PutIfAbsentMethod>(Kind::kWrite, std::move(request), std::move(done));
}

void Client::Add(v1::AddRequest request, Callback<v1::CounterResponse> done) {
  core_->Start<AddMethod>(Kind::kWrite, std::move(request), std::move(done));
}

void Client::Max(v1::MaxRequest request, Callback<v1::CounterResponse> done) {
  core_->Start<MaxMethod>(Kind::kWrite, std::move(request), std::move(done));
}

void Client::Min(v1::MinRequest request, Callback<v1::CounterResponse> done) {
  core_->Start<MinMethod>(Kind::kWrite, std::move(request), std::move(done));
}

void Client::Append(v1::AppendRequest request, Callback<v1::AppendResponse> done) {
  core_->Start<AppendMethod>(Kind::kWrite, std::move(request), std::move(done));
}

void Client::Txn(v1::TxnRequest request, Callback<v1::TxnResponse> done) {
  if (kv::IsReadOnly(request)) return StartRead<TxnMethod>(*core_, std::move(request), std::move(done));
  core_->Start<TxnMethod>(Kind::kWrite, std::move(request), std::move(done));
}

void Client::Compact(uint64_t revision, Callback<v1::CompactResponse> done) {
  v1::CompactRequest request;
  request.set_revision(revision);
  core_->Start<CompactMethod>(Kind::kRepeatable, std::move(request), std::move(done));
}

void Client::Outcome(uint64_t session, uint64_t number, bool settle, Callback<v1::OutcomeResponse> done) {
  v1::OutcomeRequest request;
  request.mutable_header()->set_session(session);
  request.mutable_header()->set_number(number);
  request.set_settle(settle);
  core_->Start<OutcomeMethod>(settle ? Kind::kRepeatable : Kind::kRead, std::move(request), std::move(done));
}

void Client::TransferLeadership(uint32_t heir, Callback<v1::TransferLeadershipResponse> done) {
  v1::TransferLeadershipRequest request;
  request.set_heir(heir);
  core_->Start<TransferMethod>(Kind::kLeaderOnly, std::move(request), std::move(done));
}

void Client::ChangeMembers(v1::ChangeMembersRequest request, Callback<v1::ChangeMembersResponse> done) {
  core_->Start<ChangeMembersMethod>(Kind::kRepeatable, std::move(request), std::move(done));
}

void Client::ClearAlarms(Callback<v1::ClearAlarmsResponse> done) {
  core_->Start<ClearAlarmsMethod>(Kind::kRepeatable, v1::ClearAlarmsRequest(), std::move(done));
}

void Client::NodeStatus(size_t endpoint, Callback<v1::NodeStatusResponse> done) {
  core_->StartAt<NodeStatusMethod>(endpoint, v1::NodeStatusRequest(), std::move(done));
}

void Client::ReadBackup(size_t endpoint, v1::ReadBackupRequest request, Callback<v1::ReadBackupResponse> done) {
  core_->StartAt<ReadBackupMethod>(endpoint, std::move(request), std::move(done));
}

// ---- Blocking ----

StatusOr<v1::PutResponse> Client::Put(v1::PutRequest request) {
  return Await<v1::PutResponse>(*core_, [&](auto done) { Put(std::move(request), std::move(done)); });
}

StatusOr<v1::PutResponse> Client::Put(std::string key, std::string value) {
  v1::PutRequest request;
  request.set_key(std::move(key));
  request.set_value(std::move(value));
  return Put(std::move(request));
}

StatusOr<v1::GetResponse> Client::Get(std::string key) { return Get(std::move(key), options().read); }

StatusOr<v1::GetResponse> Client::Get(std::string key, const ReadOptions& read) {
  v1::GetRequest request;
  request.set_key(std::move(key));
  read.ApplyTo(request);
  return Await<v1::GetResponse>(*core_,
                                [&](Callback<v1::GetResponse> done) { Get(std::move(request), std::move(done)); });
}

StatusOr<v1::RangeResponse> Client::Range(v1::RangeRequest request) {
  return Await<v1::RangeResponse>(
      *core_, [&](Callback<v1::RangeResponse> done) { Range(std::move(request), std::move(done)); });
}

StatusOr<v1::HistoryResponse> Client::History(v1::HistoryRequest request) {
  return Await<v1::HistoryResponse>(*core_, [&](auto done) { History(std::move(request), std::move(done)); });
}

StatusOr<v1::DeleteResponse> Client::Delete(v1::DeleteRequest request) {
  return Await<v1::DeleteResponse>(*core_, [&](auto done) { Delete(std::move(request), std::move(done)); });
}

StatusOr<v1::DeleteResponse> Client::Delete(std::string key) {
  v1::DeleteRequest request;
  request.set_key(std::move(key));
  return Delete(std::move(request));
}

StatusOr<v1::CompareAndSwapResponse> Client::CompareAndSwap(v1::CompareAndSwapRequest request) {
  return Await<v1::CompareAndSwapResponse>(
      *core_, [&](Callback<v1::CompareAndSwapResponse> done) { CompareAndSwap(std::move(request), std::move(done)); });
}

StatusOr<v1::CompareAndDeleteResponse> Client::CompareAndDelete(v1::CompareAndDeleteRequest request) {
  return Await<v1::CompareAndDeleteResponse>(*core_,
                                             [&](auto done) { CompareAndDelete(std::move(request), std::move(done)); });
}

StatusOr<v1::DeleteRangeResponse> Client::DeleteRange(v1::DeleteRangeRequest request) {
  return Await<v1::DeleteRangeResponse>(*core_, [&](auto done) { DeleteRange(std::move(request), std::move(done)); });
}

StatusOr<v1::PutIfAbsentResponse> Client::PutIfAbsent(v1::PutIfAbsentRequest request) {
  return Await<v1::PutIfAbsentResponse>(*core_, [&](auto done) { PutIfAbsent(std::move(request), std::move(done)); });
}

StatusOr<v1::CounterResponse> Client::Add(v1::AddRequest request) {
  return Await<v1::CounterResponse>(*core_, [&](auto done) { Add(std::move(request), std::move(done)); });
}

StatusOr<v1::CounterResponse> Client::Max(v1::MaxRequest request) {
  return Await<v1::CounterResponse>(*core_, [&](auto done) { Max(std::move(request), std::move(done)); });
}

StatusOr<v1::CounterResponse> Client::Min(v1::MinRequest request) {
  return Await<v1::CounterResponse>(*core_, [&](auto done) { Min(std::move(request), std::move(done)); });
}

StatusOr<v1::AppendResponse> Client::Append(v1::AppendRequest request) {
  return Await<v1::AppendResponse>(*core_, [&](auto done) { Append(std::move(request), std::move(done)); });
}

StatusOr<v1::TxnResponse> Client::Txn(v1::TxnRequest request) {
  return Await<v1::TxnResponse>(*core_, [&](auto done) { Txn(std::move(request), std::move(done)); });
}

StatusOr<v1::CompactResponse> Client::Compact(uint64_t revision) {
  return Await<v1::CompactResponse>(*core_,
                                    [&](Callback<v1::CompactResponse> done) { Compact(revision, std::move(done)); });
}

StatusOr<v1::OutcomeResponse> Client::Outcome(uint64_t session, uint64_t number, bool settle) {
  return Await<v1::OutcomeResponse>(
      *core_, [&](Callback<v1::OutcomeResponse> done) { Outcome(session, number, settle, std::move(done)); });
}

StatusOr<v1::TransferLeadershipResponse> Client::TransferLeadership(uint32_t heir) {
  return Await<v1::TransferLeadershipResponse>(
      *core_, [&](Callback<v1::TransferLeadershipResponse> done) { TransferLeadership(heir, std::move(done)); });
}

StatusOr<v1::ChangeMembersResponse> Client::ChangeMembers(v1::ChangeMembersRequest request) {
  return Await<v1::ChangeMembersResponse>(
      *core_, [&](Callback<v1::ChangeMembersResponse> done) { ChangeMembers(std::move(request), std::move(done)); });
}

StatusOr<v1::ClearAlarmsResponse> Client::ClearAlarms() {
  return Await<v1::ClearAlarmsResponse>(*core_,
                                        [&](Callback<v1::ClearAlarmsResponse> done) { ClearAlarms(std::move(done)); });
}

StatusOr<v1::NodeStatusResponse> Client::NodeStatus(size_t endpoint) {
  return Await<v1::NodeStatusResponse>(
      *core_, [&](Callback<v1::NodeStatusResponse> done) { NodeStatus(endpoint, std::move(done)); });
}

StatusOr<v1::ReadBackupResponse> Client::ReadBackup(size_t endpoint, v1::ReadBackupRequest request) {
  return Await<v1::ReadBackupResponse>(*core_, [&](Callback<v1::ReadBackupResponse> done) {
    ReadBackup(endpoint, std::move(request), std::move(done));
  });
}

}  // namespace decree::rpc
