#include "rpc/service/lease/lease_renewals.h"

#include <algorithm>
#include <utility>

#include "rpc/service/kv/answers.h"

namespace decree::rpc {
namespace {

// Each batch costs a sync on every node.
constexpr Duration kRenewalSpacing = Milliseconds(10);
constexpr Duration kRenewalTimeout = Seconds(5);
constexpr size_t kRenewCallsMax = 8192;

}  // namespace

void LeaseRenewals::Serve(RenewCall call) {
  const Status check = kv::CheckAtMost("the number of leases", call->request().leases().size(), kLeasesPerCallMax);
  if (!check.ok()) return call->Fail(RejectionOf(check));
  if (waiting_.size() >= kRenewCallsMax)
    return call->Fail(Overloaded("too many lease renewals are waiting at this node"));
  call->SetAnswerBy(loop_.RoughlyNow() + std::min(call->TimeLeft(), kRenewalTimeout));
  waiting_.push_back(std::move(call));
  Schedule();
}

void LeaseRenewals::Schedule() {
  if (!waiting_.empty() && sent_.empty() && !timer_.is_set()) timer_.Set(std::max(next_batch_at_, loop_.RoughlyNow()));
}

void LeaseRenewals::SendBatch() {
  v1::Command command;
  auto& leases = *command.mutable_renew_leases()->mutable_leases();
  while (!waiting_.empty() && leases.size() + size_t{kLeasesPerCallMax} <= kv::kLeasesPerCommandMax) {
    leases.MergeFrom(waiting_.front()->request().leases());
    sent_.push_back(std::move(waiting_.front()));
    waiting_.pop_front();
  }
  next_batch_at_ = loop_.Now() + kRenewalSpacing;
  kv_.writer().Start(command, "", {.time_left = kRenewalTimeout}, [this](const WriteEnd& end) { OnBatchEnd(end); });
}

void LeaseRenewals::OnBatchEnd(const WriteEnd& end) {
  const auto& ttls_ms = end.result.leases().ttls_ms();
  int next = 0;
  for (const RenewCall& call : std::exchange(sent_, {})) {
    if (end.failure.has_value()) {
      // Repeating a renewal is harmless, so a failover need not reach the client.
      const bool is_lost = end.failure->detail.outcome() == v1::ErrorDetail::OUTCOME_UNKNOWN;
      const CallerIdentity identity = call->Identity();
      const bool waits = end.failure->detail.no_leader() && identity.never_retries &&
                         (identity.WaitsForLeader() || kv_.leadership().MayHelpSoon(kStreamGrace));
      const bool repeats = (is_lost || waits) && loop_.RoughlyNow() < call->answer_by();
      repeats ? waiting_.push_back(call) : call->Fail(*end.failure);
      continue;
    }
    FillHeader(end.node, {kv_.leadership().ClusterTag(), end.result.revision()}, end.result.store_epoch(),
               *call->response().mutable_header());
    for (int i = 0; i < call->request().leases_size(); ++i, ++next) {
      call->response().add_ttls_ms(next < ttls_ms.size() ? ttls_ms[next] : 0);
    }
    call->Finish();
  }
  Schedule();
}

}  // namespace decree::rpc
