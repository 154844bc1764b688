#include "rpc/transport/standard_details.h"

#include "google/rpc/error_details.pb.h"
#include "google/rpc/status.pb.h"

namespace decree::rpc {

std::string StandardDetails(const Failure& failure) {
  constexpr size_t kFailureBytesMax = 1024;
  const v1::ErrorDetail detail = failure.ToDetail();
  if (failure.text.size() + detail.ByteSizeLong() > kFailureBytesMax) return {};
  google::rpc::Status status;
  status.set_code(static_cast<int>(failure.code));
  status.set_message(failure.text);

  google::rpc::ErrorInfo info;
  info.set_reason(v1::ErrorDetail::Reason_Name(detail.reason()));
  info.set_domain("decree");
  (*info.mutable_metadata())["outcome"] = v1::ErrorDetail::Outcome_Name(detail.outcome());
  if (!detail.leader_address().empty()) (*info.mutable_metadata())["leaderAddress"] = detail.leader_address();
  status.add_details()->PackFrom(info);

  if (detail.transient() && detail.safe_to_retry()) {
    google::rpc::RetryInfo retry;
    retry.mutable_retry_delay()->set_seconds(detail.retry_after_ms() / 1000);
    retry.mutable_retry_delay()->set_nanos(static_cast<int32_t>(detail.retry_after_ms() % 1000 * 1'000'000));
    status.add_details()->PackFrom(retry);
  }
  status.add_details()->PackFrom(detail);
  return status.SerializeAsString();
}

}  // namespace decree::rpc
