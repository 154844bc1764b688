#include "rpc/client/errors.h"

#include <ostream>

#include "absl/strings/cord.h"
#include "decree/result.h"

namespace decree::rpc {
namespace {

constexpr char kDetailUrl[] = "type.googleapis.com/decree.v1.ErrorDetail";

}  // namespace

Status WithDetail(Status error, const v1::ErrorDetail& detail) {
  error.SetPayload(kDetailUrl, absl::Cord(detail.SerializeAsString()));
  return error;
}

v1::ErrorDetail ErrorDetailOf(const Status& error) {
  v1::ErrorDetail detail;
  const auto payload = error.GetPayload(kDetailUrl);
  if (payload.has_value() && !detail.ParseFromString(std::string(*payload))) detail.Clear();
  return detail;
}

bool MayHaveHappened(const Status& error) { return CallStatus(error).may_have_happened(); }

bool IsUnmetCondition(v1::ErrorDetail::Reason reason) {
  return reason == v1::ErrorDetail::REASON_GUARD || reason == v1::ErrorDetail::REASON_NOT_A_NUMBER ||
         reason == v1::ErrorDetail::REASON_OUT_OF_BOUNDS || reason == v1::ErrorDetail::REASON_OVER_BUDGET;
}

Status Reworded(const Status& error, const std::string& text) {
  return WithDetail(Status(error.code(), text), ErrorDetailOf(error));
}

}  // namespace decree::rpc

namespace decree {

v1::ErrorDetail CallStatus::detail() const { return rpc::ErrorDetailOf(status_); }

std::ostream& operator<<(std::ostream& out, const CallStatus& status) {
  return out << (status.ok() ? "OK" : status.message());
}

}  // namespace decree
