#pragma once
// The library's errors as an `absl::Status`, which carries their detail as a payload. Applications have `CallStatus`.

#include <string>

#include "decree/v1/kv.pb.h"
#include "paxos/base/status.h"

namespace decree::rpc {

Status WithDetail(Status error, const v1::ErrorDetail& detail);
// Empty if there is none.
v1::ErrorDetail ErrorDetailOf(const Status& error);
// Whether the request that failed with `error` may have been carried out, or may still be.
bool MayHaveHappened(const Status& error);
// Whether a request was refused because the keys are not as it requires: by its guard, its bounds or its budget.
bool IsUnmetCondition(v1::ErrorDetail::Reason reason);
// The same error in other words, with its detail.
Status Reworded(const Status& error, const std::string& text);

}  // namespace decree::rpc
