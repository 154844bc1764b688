#include "rpc/service/auth/auth_errors.h"

#include <utility>

#include "kv/auth/auth_changes.h"
#include "rpc/common/printable.h"

namespace decree::rpc {
namespace {

Failure PermissionDenied(const std::string& why) {
  return WithReason(NotExecuted(absl::StatusCode::kPermissionDenied, "permission denied: " + why),
                    v1::ErrorDetail::REASON_PERMISSION_DENIED);
}

}  // namespace

Failure DenialOf(kv::Denial denial, const std::string& user, const char* keys) {
  const std::string who = StrCat("the user \"", Printable(user, kv::kAuthNameBytesMax), "\"");
  switch (denial) {
    case kv::Denial::kNoCredentials:
      return WithReason(NotExecuted(absl::StatusCode::kUnauthenticated,
                                    "authentication is on; give a user and password (--user), or a client certificate"),
                        v1::ErrorDetail::REASON_NO_CREDENTIALS);
    case kv::Denial::kInvalidToken:
      return WithReason(NotExecuted(absl::StatusCode::kUnauthenticated,
                                    "the login token has expired or was revoked; authenticate again"),
                        v1::ErrorDetail::REASON_INVALID_TOKEN);
    case kv::Denial::kUnknownUser:
      return PermissionDenied(
          StrCat("the client certificate names ", who, ", which does not exist; see `decree user add`"));
    case kv::Denial::kNeedsRead:
    case kv::Denial::kNeedsWrite:
      return PermissionDenied(StrCat(who, " may not ", denial == kv::Denial::kNeedsRead ? "read " : "write ", keys,
                                     "; see `decree role grant`"));
    default:
      return PermissionDenied(who + " lacks the role root; see `decree user grant`");
  }
}

std::optional<Failure> AuthRefusalOf(v1::CommandResult::Refusal refusal) {
  using Detail = v1::ErrorDetail;
  using Result = v1::CommandResult;
  const auto unmet = [](Detail::Reason reason, const char* text) {
    return WithReason(NotExecuted(absl::StatusCode::kFailedPrecondition, text), reason);
  };
  switch (refusal) {
    case Result::REFUSAL_NO_CREDENTIALS:
      return DenialOf(kv::Denial::kNoCredentials, "");
    case Result::REFUSAL_INVALID_TOKEN:
      return DenialOf(kv::Denial::kInvalidToken, "");
    case Result::REFUSAL_PERMISSION_DENIED:
      return PermissionDenied("the user's roles do not allow this write any more");
    case Result::REFUSAL_USER_EXISTS:
      return unmet(Detail::REASON_USER_EXISTS, "a user with this name exists");
    case Result::REFUSAL_USER_NOT_FOUND:
      return unmet(Detail::REASON_USER_NOT_FOUND, "there is no such user; see `decree user list`");
    case Result::REFUSAL_ROLE_EXISTS:
      return unmet(Detail::REASON_ROLE_EXISTS, "a role with this name exists");
    case Result::REFUSAL_ROLE_NOT_FOUND:
      return unmet(Detail::REASON_ROLE_NOT_FOUND, "there is no such role; see `decree role list`");
    case Result::REFUSAL_ROLE_NOT_GRANTED:
      return unmet(Detail::REASON_ROLE_NOT_GRANTED, "the user does not have this role");
    case Result::REFUSAL_PERMISSION_NOT_GRANTED:
      return unmet(Detail::REASON_PERMISSION_NOT_GRANTED,
                   "the role has no permission for exactly this key or range; see `decree role list`");
    case Result::REFUSAL_NO_ROOT_USER:
      return unmet(Detail::REASON_NO_ROOT_USER, "there is no user root; run `decree user add root --role root`");
    case Result::REFUSAL_NO_ROOT_ROLE:
      return unmet(Detail::REASON_NO_ROOT_ROLE, "the user root lacks the role root; run `decree user grant root root`");
    case Result::REFUSAL_ROOT_PROTECTED:
      return unmet(Detail::REASON_ROOT_PROTECTED, "the user root and its role must stay while authentication is on");
    case Result::REFUSAL_AUTH_FULL:
      return unmet(Detail::REASON_AUTH_FULL, "users and roles are at their limit of 1 MiB; delete some");
    default:
      return std::nullopt;
  }
}

}  // namespace decree::rpc
