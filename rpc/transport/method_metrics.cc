#include "rpc/transport/method_metrics.h"

#include <algorithm>

#include <glog/logging.h>

#include "rpc/common/read_modes.h"

namespace decree::rpc {

void MethodMetrics::CountError(const Failure& failure) {
  // A newer leader may return reasons that this node does not know.
  const v1::ErrorDetail::Reason reason = failure.detail.reason();
  ++counts_
        .errors[{failure.code, v1::ErrorDetail::Reason_IsValid(reason) ? reason : v1::ErrorDetail::REASON_UNSPECIFIED}];
}

void MethodMetrics::LogSlow(const RequestTrace& trace, const Requester& requester, const Failure* failure,
                            Time now) const {
  const Time admitted = std::min(trace.admitted, now);
  // The duplicate of a write may arrive after the original was dispatched.
  const Time dispatched = std::clamp(trace.dispatched, admitted, now);
  LOG_EVERY_T(WARNING, 1) << "slow request: method=" << label_
                          << (trace.read.has_value() ? StrCat(" read=", NameOf(*trace.read)) : "")
                          << " from=" << requester.caller() << " code="
                          << absl::StatusCodeToString(failure != nullptr ? failure->code : absl::StatusCode::kOk)
                          << " total_ms=" << ToMilliseconds(now - trace.arrived)
                          << " admission_ms=" << ToMilliseconds(admitted - trace.arrived)
                          << " queue_ms=" << ToMilliseconds(dispatched - admitted)
                          << " execution_ms=" << ToMilliseconds(now - dispatched);
}

}  // namespace decree::rpc
