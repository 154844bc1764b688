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

paxos::LogTime LeaseService::EstimateLogTime() {
  NoteLogTime();
  // A longer pause in the log means that there was no leader, and log time stood still.
  return log_time_.Plus(std::clamp(loop_.RoughlyNow() - log_time_seen_, Duration::zero(), Seconds(1)).count());
}

bool LeaseService::IsLive(uint64_t lease) {
  const kv::LeaseRecord* const record = machine_.leases().Find(lease);
  return record != nullptr && !record->IsOverdue(EstimateLogTime());
}

void LeaseService::Describe(uint64_t lease, const kv::LeaseRecord& record, v1::LeaseInfo& info) {
  info.set_lease(lease);
  info.set_ttl_ms(record.ttl_ms);
  info.set_remaining_ms(record.RemainingMs(EstimateLogTime()));
  info.set_key_count(record.keys);
}

void LeaseService::Serve(const RenewCall& call) {
  if (!kv_.access().is_enabled()) return renewals_.Serve(call);
  const auto& leases = call->request().leases();
  kv_.access().RequireLeases(call, kv::Right::kWrite, {leases.begin(), leases.end()},
                             [this, call] { renewals_.Serve(call); });
}

void LeaseService::WhenReadable(const AnyCallPtr& call, Budget::Size size, const RightsCheck& check,
                                const std::function<void()>& read) {
  kv_.WhenLinearizable(call, [this, call, size, check, read] {
    call->taker().WhenRoom(
        call->answer_by(), [size] { return size; },
        [this, call, check, read](bool has_capacity) {
          if (!has_capacity) return call->Fail(NoRoomForRead());
          if (!kv_.leadership().MayServe()) return call->Fail(kv_.leadership().NoMember());
          const std::optional<Failure> denial = kv_.access().FindDenial(*call, check);
          denial.has_value() ? call->Fail(*denial) : read();
        });
  });
}

void LeaseService::WhenListable(const AnyCallPtr& call, const std::function<void()>& list) {
  WhenReadable(call, Budget::Size::kLarge, NeedsRead({}), list);
}

void LeaseService::Serve(const CallPtr<v1::GetLeaseRequest, v1::GetLeaseResponse>& call) {
  const Budget::Size size = call->request().with_keys() ? Budget::Size::kLarge : Budget::Size::kSmall;
  WhenReadable(call, size, NeedsUser(), [this, call] {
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
        [this, call] {
          const auto check = [&keys = call->response().keys()](const kv::Rights& rights) {
            for (const std::string& key : keys) {
              if (const kv::Denial denial = rights.CheckKey(kv::Right::kRead, key); denial != kv::Denial::kNone)
                return denial;
            }
            return kv::Denial::kNone;
          };
          const std::optional<Failure> denial = kv_.access().FindDenial(*call, check);
          if (!denial.has_value()) return call->Finish();
          call->response() = {};
          call->Fail(*denial);
        });
  });
}

void LeaseService::Serve(const CallPtr<v1::ListLeasesRequest, v1::ListLeasesResponse>& call) {
  WhenListable(call, [this, call] {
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
