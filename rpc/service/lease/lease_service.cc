#include "rpc/service/lease/lease_service.h"

#include <algorithm>

#include "rpc/service/kv/answers.h"

namespace decree::rpc {

void LeaseService::AfterTurn() {
  NoteLogTime();
  expiry_.AfterTurn();
}

void LeaseService::NoteLogTime() {
  if (std::exchange(log_time_, machine_.log_time()) != machine_.log_time()) log_time_seen_ = loop_.RoughlyNow();
}

void LeaseService::Describe(uint64_t lease, const kv::LeaseRecord& record, v1::LeaseInfo& info) {
  NoteLogTime();
  // A longer pause in the log means that there was no leader, and log time stood still.
  const Duration since = std::clamp(loop_.RoughlyNow() - log_time_seen_, Duration::zero(), Seconds(1));
  info.set_lease(lease);
  info.set_ttl_ms(record.ttl_ms);
  info.set_remaining_ms(record.RemainingMs(log_time_.Plus(since.count())));
  info.set_key_count(record.keys);
}

void LeaseService::WhenReadable(const AnyCallPtr& call, Budget::Size size, const std::function<void()>& read) {
  kv_.WhenLinearizable(call, [this, call, size, read] {
    call->taker().WhenRoom(
        call->answer_by(), [size] { return size; },
        [this, call, read](bool has_capacity) {
          if (!has_capacity) return call->Fail(NoRoomForRead());
          kv_.leadership().MayServe() ? read() : call->Fail(kv_.leadership().NoMember());
        });
  });
}

void LeaseService::Serve(const CallPtr<v1::GetLeaseRequest, v1::GetLeaseResponse>& call) {
  WhenReadable(call, call->request().with_keys() ? Budget::Size::kLarge : Budget::Size::kSmall, [this, call] {
    v1::GetLeaseResponse& response = call->response();
    kv_.FillOwnHeader(*response.mutable_header());
    const uint64_t lease = call->request().lease();
    const kv::LeaseRecord* const record = machine_.leases().Find(lease);
    if (record != nullptr) Describe(lease, *record, *response.mutable_info());
    if (record == nullptr || !call->request().with_keys()) return call->Finish();
    Budget::Piece memory = call->taker().Charge(record->key_bytes + record->keys * sizeof(std::string));
    memory.Excuse();
    call->Hold(std::move(memory));
    reads_.Run(
        [view = machine_.view(), lease, &response] {
          for (std::string& key : kv::StoredKeysOfLease(*view->snapshot(), lease)) response.add_keys(std::move(key));
        },
        [call] { call->Finish(); });
  });
}

void LeaseService::Serve(const CallPtr<v1::ListLeasesRequest, v1::ListLeasesResponse>& call) {
  WhenReadable(call, Budget::Size::kLarge, [this, call] {
    v1::ListLeasesResponse& response = call->response();
    kv_.FillOwnHeader(*response.mutable_header());
    const auto& leases = machine_.leases().by_id();
    auto at = leases.upper_bound(call->request().after());
    for (size_t count = 0; at != leases.end() && count < kv::kBudgetKeys; ++at, ++count) {
      Describe(at->first, at->second, *response.add_leases());
    }
    response.set_more(at != leases.end());
    call->Finish();
  });
}

}  // namespace decree::rpc
