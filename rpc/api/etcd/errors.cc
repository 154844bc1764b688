#include "rpc/api/etcd/errors.h"

#include <optional>

namespace decree::rpc::etcd {
namespace {

std::optional<Failure> FindAuthError(v1::ErrorDetail::Reason reason) {
  using Detail = v1::ErrorDetail;
  const auto unmet = [](const char* text) {
    return Verbatim(absl::StatusCode::kFailedPrecondition, StrCat("etcdserver: ", text));
  };
  switch (reason) {
    case Detail::REASON_NO_CREDENTIALS:
      return Invalid("user name is empty");
    case Detail::REASON_INVALID_TOKEN:
      return Verbatim(absl::StatusCode::kUnauthenticated, "etcdserver: invalid auth token");
    case Detail::REASON_PERMISSION_DENIED:
      return Verbatim(absl::StatusCode::kPermissionDenied, "etcdserver: permission denied");
    case Detail::REASON_WRONG_PASSWORD:
      return Invalid("authentication failed, invalid user ID or password");
    case Detail::REASON_ROOT_PROTECTED:
      return Invalid("invalid auth management");
    case Detail::REASON_AUTH_DISABLED:
      return unmet("authentication is not enabled");
    case Detail::REASON_USER_EXISTS:
      return unmet("user name already exists");
    case Detail::REASON_USER_NOT_FOUND:
      return unmet("user name not found");
    case Detail::REASON_ROLE_EXISTS:
      return unmet("role name already exists");
    case Detail::REASON_ROLE_NOT_FOUND:
      return unmet("role name not found");
    case Detail::REASON_ROLE_NOT_GRANTED:
      return unmet("role is not granted to the user");
    case Detail::REASON_PERMISSION_NOT_GRANTED:
      return unmet("permission is not granted to the role");
    case Detail::REASON_NO_ROOT_USER:
      return unmet("root user does not exist");
    case Detail::REASON_NO_ROOT_ROLE:
      return unmet("root user does not have root role");
    default:
      return std::nullopt;
  }
}

std::optional<Failure> FindError(v1::ErrorDetail::Reason reason) {
  using absl::StatusCode;
  using Detail = v1::ErrorDetail;
  switch (reason) {
    case Detail::REASON_COMPACTED:
      return Verbatim(StatusCode::kOutOfRange, kCompactedText);
    case Detail::REASON_FUTURE_REVISION:
      return Verbatim(StatusCode::kOutOfRange, "etcdserver: mvcc: required revision is a future revision");
    case Detail::REASON_TOO_LARGE:
    case Detail::REASON_OVER_BUDGET:
      return Invalid("request is too large");
    case Detail::REASON_TOO_MANY_OPERATIONS:
      return Invalid("too many operations in txn request");
    case Detail::REASON_DUPLICATE_KEY:
      return Invalid("duplicate key given in txn request");
    case Detail::REASON_KEY_NOT_FOUND:
      return Invalid("key not found");
    case Detail::REASON_DISK_FULL:
      return Verbatim(StatusCode::kResourceExhausted, "etcdserver: mvcc: database space exceeded");
    case Detail::REASON_LEASE_NOT_FOUND:
      return Verbatim(StatusCode::kNotFound, "etcdserver: requested lease not found");
    case Detail::REASON_LEASE_EXISTS:
      return Verbatim(StatusCode::kFailedPrecondition, "etcdserver: lease already exists");
    case Detail::REASON_LOCK_LOST:
      return Verbatim(StatusCode::kUnknown, "mutex: session is expired");
    default:
      return FindAuthError(reason);
  }
}

}  // namespace

Failure ErrorFor(v1::ErrorDetail::Reason reason) { return WithReason(FindError(reason).value(), reason); }

Failure TimedOut() { return Verbatim(absl::StatusCode::kUnavailable, "etcdserver: request timed out"); }

Failure Translate(const Failure& failure) {
  using absl::StatusCode;
  const v1::ErrorDetail& detail = failure.detail;
  if (detail.outcome() == v1::ErrorDetail::OUTCOME_UNSPECIFIED) return failure;
  if (std::optional<Failure> error = FindError(detail.reason())) return *std::move(error);
  if (failure.code == StatusCode::kResourceExhausted) return Verbatim(failure.code, "etcdserver: too many requests");
  if (failure.code == StatusCode::kDeadlineExceeded) return TimedOut();
  if (failure.code != StatusCode::kUnavailable) return failure;
  if (detail.outcome() == v1::ErrorDetail::OUTCOME_UNKNOWN) {
    return Verbatim(failure.code, "etcdserver: request timed out, possibly due to previous leader failure");
  }
  return detail.no_leader() ? Verbatim(failure.code, "etcdserver: no leader") : failure;
}

}  // namespace decree::rpc::etcd
