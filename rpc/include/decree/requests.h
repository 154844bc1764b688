#pragma once
// The requests that `Client::Start` takes, each with the type of its answer. The protos describe them.

#include <functional>
#include <utility>

#include "decree/result.h"
#include "decree/v1/admin.pb.h"
#include "decree/v1/auth.pb.h"
#include "decree/v1/coordination.pb.h"
#include "decree/v1/kv.pb.h"

namespace decree {
namespace internal {

// Only their types are used.
v1::GetResponse Answer(const v1::GetRequest&);
v1::RangeResponse Answer(const v1::RangeRequest&);
v1::HistoryResponse Answer(const v1::HistoryRequest&);
v1::PutResponse Answer(const v1::PutRequest&);
v1::PutIfAbsentResponse Answer(const v1::PutIfAbsentRequest&);
v1::CompareAndSwapResponse Answer(const v1::CompareAndSwapRequest&);
v1::DeleteResponse Answer(const v1::DeleteRequest&);
v1::CompareAndDeleteResponse Answer(const v1::CompareAndDeleteRequest&);
v1::DeleteRangeResponse Answer(const v1::DeleteRangeRequest&);
v1::CounterResponse Answer(const v1::AddRequest&);
v1::CounterResponse Answer(const v1::MaxRequest&);
v1::CounterResponse Answer(const v1::MinRequest&);
v1::AppendResponse Answer(const v1::AppendRequest&);
v1::TxnResponse Answer(const v1::TxnRequest&);
v1::OutcomeResponse Answer(const v1::OutcomeRequest&);
v1::GrantLeaseResponse Answer(const v1::GrantLeaseRequest&);
v1::RenewLeasesResponse Answer(const v1::RenewLeasesRequest&);
v1::RevokeLeaseResponse Answer(const v1::RevokeLeaseRequest&);
v1::GetLeaseResponse Answer(const v1::GetLeaseRequest&);
v1::ListLeasesResponse Answer(const v1::ListLeasesRequest&);
v1::CompactResponse Answer(const v1::CompactRequest&);
v1::TransferLeadershipResponse Answer(const v1::TransferLeadershipRequest&);
v1::ChangeMembersResponse Answer(const v1::ChangeMembersRequest&);
v1::ClearAlarmsResponse Answer(const v1::ClearAlarmsRequest&);
v1::JumpRevisionResponse Answer(const v1::JumpRevisionRequest&);
v1::GetAuthResponse Answer(const v1::GetAuthRequest&);
v1::ChangeAuthResponse Answer(const v1::ChangeAuthRequest&);

}  // namespace internal

template <typename Request>
using ResponseTo = decltype(internal::Answer(std::declval<Request>()));

template <typename Response>
using Callback = std::function<void(Result<Response>)>;

}  // namespace decree
