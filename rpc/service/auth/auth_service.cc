#include "rpc/service/auth/auth_service.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "kv/auth/auth_changes.h"
#include "rpc/service/auth/audit.h"
#include "rpc/service/auth/auth_errors.h"
#include "rpc/service/auth/passwords.h"
#include "rpc/service/kv/answers.h"
#include "rpc/service/kv/commands.h"

namespace decree::rpc {
namespace {

Failure WrongPassword() {
  return WithReason(NotExecuted(absl::StatusCode::kUnauthenticated, "the user name or password is wrong"),
                    v1::ErrorDetail::REASON_WRONG_PASSWORD);
}

// Keeps only the fields that this version knows, and not the password.
v1::AuthOperation OperationOf(const v1::ChangeAuthRequest& request) {
  v1::AuthOperation operation;
  *operation.mutable_change() = request;
  operation.mutable_change()->clear_password();
  operation.mutable_change()->clear_guard();
  operation.DiscardUnknownFields();
  if (request.action() == v1::ChangeAuthRequest::ACTION_ENABLE) operation.set_token_key(NewTokenKey());
  return operation;
}

Status CheckAuthChange(const v1::ChangeAuthRequest& request) {
  RETURN_IF_ERROR(kv::CheckAuthOperation(OperationOf(request)));
  if (request.action() == v1::ChangeAuthRequest::ACTION_SET_PASSWORD) return CheckPassword(request.password());
  if (!request.has_password()) return OkStatus();
  if (request.action() == v1::ChangeAuthRequest::ACTION_ADD_USER) return CheckPassword(request.password());
  return absl::InvalidArgumentError("this action takes no password");
}

std::string AuditActionOf(const v1::ChangeAuthRequest& request) {
  const std::string name = v1::ChangeAuthRequest::Action_Name(request.action());
  std::string action = absl::AsciiStrToLower(name.substr(name.find('_') + 1));
  std::ranges::replace(action, '_', '-');
  if (request.action() <= v1::ChangeAuthRequest::ACTION_DISABLE) action += "-authentication";
  if (!request.user().empty()) action += " user=" + QuotedName(request.user());
  if (!request.role().empty()) action += " role=" + QuotedName(request.role());
  const v1::Permission& permission = request.permission();
  if (permission.read() || permission.write())
    action += StrCat(" right=", permission.read() ? "read" : "", permission.write() ? "write" : "");
  if (request.has_permission()) action += permission.key().empty() ? " on=range" : " on=key";
  return action;
}

}  // namespace

AuthService::AuthService(Scheduler& loop, KvService& kv, Executor& hashing, AuthOptions options,
                         std::vector<std::string> warnings)
    : loop_(loop),
      kv_(kv),
      access_(kv.access()),
      hashing_(hashing),
      options_(std::move(options)),
      warnings_(std::move(warnings)),
      recovery_hash_(
          options_.recovery_password.empty() ? "" : HashPassword(options_.recovery_password, options_.password_cost)) {
  if (options_.extends_tokens) access_.ExtendTokensInUse(options_.token_ttl);
  LOG_IF(WARNING, !recovery_hash_.empty())
      << "this node accepts a recovery password for root; remove --recovery-password-file after use";
}

void AuthService::RunHashing(const AnyCallPtr& call, const std::function<bool()>& admit,
                             const std::function<void()>& hash, const std::function<void()>& done) {
  hashing_queue_.Enter(ClientOf(call->caller()), 1, [=, this] {
    if (call->IsGone() || loop_.Now() >= call->answer_by()) {
      call->Fail(Overloaded("too many passwords are waiting to be checked at this node"));
      return false;
    }
    if (!admit()) return false;
    hashing_.Run(hash, [this, done] {
      done();
      hashing_queue_.OnEnded(1);
    });
    return true;
  });
}

// ---- Tokens ----

void AuthService::Serve(const LoginCall& call) {
  const std::optional<Duration> time_left = kv_.Admit(*call, OkStatus());
  if (!time_left.has_value()) return;
  // Without a quorum the local state decides, so that stale reads and the repair of alarms remain possible.
  access_.Refresh(*time_left / 3, [this, call](const std::optional<Failure>& failure) {
    if (failure.has_value() && !kv_.leadership().MayServe()) return call->Fail(*failure);
    if (!kv_.leadership().KnowsRights()) return call->Fail(kv_.leadership().RightsUnknown());
    if (access_.is_enabled()) return Verify(call);
    call->Fail(WithReason(NotExecuted(absl::StatusCode::kFailedPrecondition, "authentication is not enabled"),
                          v1::ErrorDetail::REASON_AUTH_DISABLED));
  });
}

void AuthService::Verify(const LoginCall& call) {
  const std::string& name = call->request().user();
  const v1::StoredUser* const found = access_.table().FindUser(name);
  const v1::StoredUser user = found != nullptr ? *found : v1::StoredUser();
  const std::string attempts = StrCat(ClientOf(call->caller()), " ", name.substr(0, kv::kAuthNameBytesMax + 1));
  const auto admit = [this, call, attempts] {
    if (failed_logins_.Admit(attempts, loop_.Now())) return true;
    Failure failure = Overloaded("too many wrong passwords for this user from this address; wait a second");
    failure.detail.set_retry_after_ms(1000);
    call->Fail(failure);
    return false;
  };
  const auto matches = std::make_shared<bool>();
  const auto hash = [this, matches, user, password = call->request().password()] {
    *matches = PasswordMatches(password, user.password_hash(), options_.password_cost) ||
               (user.name() == kv::kRootName && !recovery_hash_.empty() &&
                PasswordMatches(password, recovery_hash_, options_.password_cost));
  };
  RunHashing(call, admit, hash, [this, call, matches, attempts, user] {
    if (*matches) {
      failed_logins_.Charge(attempts, -1, loop_.Now());
      return IssueToken(call, user.generation());
    }
    // An unknown name may be a password that was typed into the wrong field.
    LOG_EVERY_T(WARNING, 1) << "a login failed: user=" << QuotedName(user.name()) << " from=" << call->caller();
    call->Fail(WrongPassword());
  });
}

void AuthService::IssueToken(const LoginCall& call, uint64_t generation) {
  const auto issue = [this, call, generation] {
    const std::string& key = access_.table().state().token_key();
    if (key.empty()) return call->Fail(AskAnother("this node does not have the key for login tokens yet; try again"));
    const auto expiry = std::chrono::ceil<std::chrono::seconds>(std::chrono::system_clock::now() + options_.token_ttl);
    // Such clients do not log in again.
    const bool is_sliding = options_.extends_tokens && call->Identity().never_retries;
    call->response().set_token(SignToken({call->request().user(), generation, expiry, is_sliding}, key));
    kv_.FillOwnHeader(*call->response().mutable_header());
    call->Finish();
  };
  if (!access_.table().state().token_key().empty()) return issue();
  // A restored cluster has no key until its first login.
  v1::AuthOperation operation;
  operation.set_token_key(NewTokenKey());
  Write(MakeSubCall<v1::ChangeAuthResponse>(SystemCallerFor(*call), v1::ChangeAuthRequest(), nullptr,
                                            [call](const Failure& failure) { call->Fail(failure); }),
        {}, operation, issue);
}

// ---- Users and roles ----

void AuthService::Serve(const GetCall& call) {
  kv_.WhenLinearizable(call, [this, call] {
    const auto size = [this] { return Budget::SizeOf(access_.table().state().ByteSizeLong()); };
    call->taker().WhenRoom(call->answer_by(), size, [this, call](bool has_capacity) {
      has_capacity ? List(call) : call->Fail(NoRoomForRead());
    });
  });
}

void AuthService::List(const GetCall& call) {
  const kv::Rights rights = access_.RightsOf(call->Identity());
  if (rights.CheckUser() == kv::Denial::kInvalidToken) return call->Fail(DenialOf(rights.CheckUser(), ""));
  const v1::AuthState& state = access_.table().state();
  v1::GetAuthResponse& response = call->response();
  kv_.FillOwnHeader(*response.mutable_header());
  response.set_enabled(state.enabled());
  response.set_revision(state.revision());
  response.set_complete(rights.is_unlimited());
  const v1::StoredUser* const own = rights.user();
  if (own != nullptr) response.set_caller(own->name());
  for (const v1::StoredUser& stored : state.users()) {
    if (!response.complete() && &stored != own) continue;
    v1::User& user = *response.add_users();
    user.set_name(stored.name());
    *user.mutable_roles() = stored.roles();
    user.set_has_password(!stored.password_hash().empty());
  }
  for (const v1::Role& role : state.roles()) {
    if (response.complete() ||
        (own != nullptr && std::binary_search(own->roles().begin(), own->roles().end(), role.name()))) {
      *response.add_roles() = role;
    }
  }
  call->Finish();
}

void AuthService::Serve(const ChangeCall& call) {
  if (!kv_.Admit(*call, CheckAuthChange(call->request())).has_value()) return;
  access_.Require(call, NeedsRoot(), [this, call] {
    const ChangeCall audited = Audited(access_, call, AuditActionOf(call->request()));
    audited->SetAnswerBy(call->answer_by());
    Change(audited);
  });
}

void AuthService::Change(const ChangeCall& call) {
  const auto operation = std::make_shared<v1::AuthOperation>(OperationOf(call->request()));
  const auto finish = [this, call] {
    kv_.FillOwnHeader(*call->response().mutable_header());
    if (call->request().action() == v1::ChangeAuthRequest::ACTION_ENABLE) {
      for (const std::string& warning : warnings_) {
        LOG(WARNING) << warning;
        call->response().add_warnings(warning);
      }
    }
    call->Finish();
  };
  const auto write = [this, call, operation, finish] {
    Write(call, GuardedCommandFor(call->request()), *operation, finish);
  };
  if (!call->request().has_password()) return write();
  const auto hash = [operation, password = call->request().password(), cost = options_.password_cost] {
    operation->set_password_hash(HashPassword(password, cost));
  };
  RunHashing(
      call, [] { return true; }, hash, write);
}

void AuthService::Write(const AnyCallPtr& call, v1::Command command, const v1::AuthOperation& operation,
                        const std::function<void()>& then) {
  *command.mutable_auth() = operation;
  kv_.Write(call, std::move(command), /*no_forwarding=*/false, [this, call, then](const WriteEnd& end) {
    if (end.failure.has_value()) return call->Fail(*end.failure);
    access_.Refresh(call->TimeLeft() / 2, [then](const std::optional<Failure>&) { then(); });
  });
}

}  // namespace decree::rpc
