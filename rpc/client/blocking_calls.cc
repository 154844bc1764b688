// The calls that wait. Each makes a request, or is given one, and starts it as any application could.

#include <utility>

#include "decree/client.h"
#include "paxos/base/status.h"
#include "rpc/client/core/process_state.h"

namespace decree {

template <typename Request>
Result<ResponseTo<Request>> Client::Await(Request request, const CallOptions& options) {
  if (rpc::IsCallbackThread()) return rpc::WouldBlockError();
  return Async(std::move(request), options).Get();
}

// ---- Reads ----

Result<v1::GetResponse> Client::Get(std::string key, const CallOptions& options) {
  v1::GetRequest request;
  request.set_key(std::move(key));
  return Await(std::move(request), options);
}

Result<v1::GetResponse> Client::Get(std::string key, const ReadOptions& read) {
  return Get(std::move(key), CallOptions{.read = read});
}

Result<v1::GetResponse> Client::Get(v1::GetRequest request, const CallOptions& options) {
  return Await(std::move(request), options);
}

RangeReader Client::List(std::string prefix, CallOptions options) {
  v1::RangeRequest range;
  range.set_prefix(std::move(prefix));
  range.set_packed(true);
  return {*this, std::move(range), std::move(options)};
}

RangeReader Client::ListRange(std::string first, std::string end, CallOptions options) {
  v1::RangeRequest range;
  range.set_first(std::move(first));
  range.set_end(std::move(end));
  range.set_packed(true);
  return {*this, std::move(range), std::move(options)};
}

Result<uint64_t> Client::Count(std::string prefix, const CallOptions& options) {
  v1::RangeRequest range;
  range.set_prefix(std::move(prefix));
  range.set_count_only(true);
  ASSIGN_OR_RETURN(const v1::RangeResponse counted, Await(std::move(range), options));
  return counted.count();
}

Result<v1::RangeResponse> Client::Range(v1::RangeRequest request, const CallOptions& options) {
  return Await(std::move(request), options);
}

Result<v1::HistoryResponse> Client::History(std::string key, const CallOptions& options) {
  v1::HistoryRequest request;
  request.set_key(std::move(key));
  return Await(std::move(request), options);
}

Result<v1::HistoryResponse> Client::History(v1::HistoryRequest request, const CallOptions& options) {
  return Await(std::move(request), options);
}

// ---- Leases ----

Result<v1::GrantLeaseResponse> Client::GrantLease(std::chrono::milliseconds ttl, const CallOptions& options) {
  v1::GrantLeaseRequest request;
  request.set_ttl_ms(ttl.count() < 0 ? 0 : ttl.count());
  return Await(std::move(request), options);
}

Result<v1::RevokeLeaseResponse> Client::RevokeLease(uint64_t lease, const CallOptions& options) {
  v1::RevokeLeaseRequest request;
  request.set_lease(lease);
  return Await(std::move(request), options);
}

Result<v1::GetLeaseResponse> Client::GetLease(uint64_t lease, bool with_keys, const CallOptions& options) {
  v1::GetLeaseRequest request;
  request.set_lease(lease);
  request.set_with_keys(with_keys);
  return Await(std::move(request), options);
}

// ---- Writes ----

Result<v1::PutResponse> Client::Put(std::string key, std::string value, const CallOptions& options) {
  v1::PutRequest request;
  request.set_key(std::move(key));
  request.set_value(std::move(value));
  return Await(std::move(request), options);
}

Result<v1::PutResponse> Client::Exchange(std::string key, std::string value, const CallOptions& options) {
  v1::PutRequest request;
  request.set_key(std::move(key));
  request.set_value(std::move(value));
  request.set_return_previous(true);
  return Await(std::move(request), options);
}

Result<v1::PutResponse> Client::Put(v1::PutRequest request, const CallOptions& options) {
  return Await(std::move(request), options);
}

Result<v1::DeleteResponse> Client::Delete(std::string key, const CallOptions& options) {
  v1::DeleteRequest request;
  request.set_key(std::move(key));
  return Await(std::move(request), options);
}

Result<v1::DeleteResponse> Client::Delete(v1::DeleteRequest request, const CallOptions& options) {
  return Await(std::move(request), options);
}

Result<v1::DeleteRangeResponse> Client::DeletePrefix(std::string prefix, const CallOptions& options) {
  v1::DeleteRangeRequest request;
  request.set_prefix(std::move(prefix));
  return Await(std::move(request), options);
}

Result<v1::DeleteRangeResponse> Client::DeleteRange(v1::DeleteRangeRequest request, const CallOptions& options) {
  return Await(std::move(request), options);
}

Result<v1::PutIfAbsentResponse> Client::PutIfAbsent(std::string key, std::string value, const CallOptions& options) {
  v1::PutIfAbsentRequest request;
  request.set_key(std::move(key));
  request.set_value(std::move(value));
  return Await(std::move(request), options);
}

Result<v1::PutIfAbsentResponse> Client::PutIfAbsent(v1::PutIfAbsentRequest request, const CallOptions& options) {
  return Await(std::move(request), options);
}

Result<v1::CompareAndSwapResponse> Client::CompareAndSwap(std::string key, std::optional<std::string> expected,
                                                          std::string value, const CallOptions& options) {
  v1::CompareAndSwapRequest request;
  request.set_key(std::move(key));
  request.set_value(std::move(value));
  expected.has_value() ? request.set_expected_value(*std::move(expected)) : request.set_expected_absent(true);
  return Await(std::move(request), options);
}

Result<v1::CompareAndSwapResponse> Client::CompareAndSwap(v1::CompareAndSwapRequest request,
                                                          const CallOptions& options) {
  return Await(std::move(request), options);
}

Result<v1::CompareAndDeleteResponse> Client::CompareAndDelete(std::string key, std::string expected,
                                                              const CallOptions& options) {
  v1::CompareAndDeleteRequest request;
  request.set_key(std::move(key));
  request.set_expected_value(std::move(expected));
  return Await(std::move(request), options);
}

Result<v1::CompareAndDeleteResponse> Client::CompareAndDelete(v1::CompareAndDeleteRequest request,
                                                              const CallOptions& options) {
  return Await(std::move(request), options);
}

Result<v1::TxnResponse> Client::Txn(Conditions conditions, Operations then, Operations otherwise,
                                    const CallOptions& options) {
  return Await(MakeTxn(std::move(conditions), std::move(then), std::move(otherwise)), options);
}

Result<v1::TxnResponse> Client::Txn(v1::TxnRequest request, const CallOptions& options) {
  return Await(std::move(request), options);
}

Result<v1::CounterResponse> Client::Add(std::string key, int64_t amount, const CallOptions& options) {
  v1::AddRequest request;
  request.set_key(std::move(key));
  request.set_amount(amount);
  return Await(std::move(request), options);
}

Result<v1::CounterResponse> Client::Add(v1::AddRequest request, const CallOptions& options) {
  return Await(std::move(request), options);
}

Result<v1::CounterResponse> Client::Max(std::string key, int64_t number, const CallOptions& options) {
  v1::MaxRequest request;
  request.set_key(std::move(key));
  request.set_number(number);
  return Await(std::move(request), options);
}

Result<v1::CounterResponse> Client::Max(v1::MaxRequest request, const CallOptions& options) {
  return Await(std::move(request), options);
}

Result<v1::CounterResponse> Client::Min(std::string key, int64_t number, const CallOptions& options) {
  v1::MinRequest request;
  request.set_key(std::move(key));
  request.set_number(number);
  return Await(std::move(request), options);
}

Result<v1::CounterResponse> Client::Min(v1::MinRequest request, const CallOptions& options) {
  return Await(std::move(request), options);
}

Result<v1::AppendResponse> Client::Append(std::string key, std::string suffix, const CallOptions& options) {
  v1::AppendRequest request;
  request.set_key(std::move(key));
  request.set_suffix(std::move(suffix));
  return Await(std::move(request), options);
}

Result<v1::AppendResponse> Client::Append(v1::AppendRequest request, const CallOptions& options) {
  return Await(std::move(request), options);
}

// ---- Writes that may have happened ----

Result<v1::OutcomeResponse> Client::Settle(const CallStatus& failure, const CallOptions& options) {
  const v1::ErrorDetail detail = failure.detail();
  if (detail.session() != 0) return Outcome(detail.session(), detail.number(), /*settle=*/true, options);
  return absl::InvalidArgumentError(
      failure.may_have_happened()
          ? "the write had no session, so its outcome cannot be looked up"
          : "there is nothing to settle: the status is not that of a write with an unknown outcome");
}

Result<v1::OutcomeResponse> Client::Outcome(uint64_t session, uint64_t number, bool settle,
                                            const CallOptions& options) {
  v1::OutcomeRequest request;
  request.mutable_header()->set_session(session);
  request.mutable_header()->set_number(number);
  request.set_settle(settle);
  return Await(std::move(request), options);
}

// ---- For operators ----

Result<v1::CompactResponse> Client::Compact(uint64_t revision, const CallOptions& options) {
  v1::CompactRequest request;
  request.set_revision(revision);
  return Await(std::move(request), options);
}

Result<v1::TransferLeadershipResponse> Client::TransferLeadership(uint32_t heir, const CallOptions& options) {
  v1::TransferLeadershipRequest request;
  request.set_heir(heir);
  return Await(std::move(request), options);
}

Result<v1::ChangeMembersResponse> Client::ChangeMembers(v1::ChangeMembersRequest request, const CallOptions& options) {
  return Await(std::move(request), options);
}

Result<v1::GetAuthResponse> Client::GetAuth(const CallOptions& options) { return Await(v1::GetAuthRequest(), options); }

Result<v1::ChangeAuthResponse> Client::ChangeAuth(v1::ChangeAuthRequest request, const CallOptions& options) {
  return Await(std::move(request), options);
}

Result<v1::ClearAlarmsResponse> Client::ClearAlarms(const CallOptions& options) {
  return Await(v1::ClearAlarmsRequest(), options);
}

Result<v1::NodeStatusResponse> Client::NodeStatus(size_t endpoint, const CallOptions& options) {
  if (rpc::IsCallbackThread()) return rpc::WouldBlockError();
  return AsyncNodeStatus(endpoint, options).Get();
}

}  // namespace decree
