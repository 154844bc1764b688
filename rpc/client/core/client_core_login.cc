// The part of `ClientCore` that exchanges the password for a token.

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "rpc/client/core/client_core.h"
#include "rpc/client/errors.h"

namespace decree::rpc {
namespace {

constexpr int kLoginsPerRequestMax = 2;

StatusOr<std::string> TokenOf(const StatusOr<v1::AuthenticateResponse>& response) {
  if (response.ok()) {
    // gRPC aborts the process on other metadata.
    if (std::ranges::all_of(response->token(), absl::ascii_isgraph)) return response->token();
    return absl::InternalError("log in: the node's token is malformed");
  }
  const bool needs_none = absl::IsUnimplemented(response.status()) ||
                          ErrorDetailOf(response.status()).reason() == v1::ErrorDetail::REASON_AUTH_DISABLED;
  return needs_none ? StatusOr<std::string>(std::string()) : response.status();
}

}  // namespace

LoginToken ClientCore::Token() {
  const std::lock_guard lock(mutex_);
  return token_;
}

void ClientCore::DropToken(const LoginToken& rejected) {
  const std::lock_guard lock(mutex_);
  if (token_ == rejected) token_ = nullptr;
}

bool ClientCore::AwaitsLogin(Operation& operation, Work& work) {
  if (options_.user.empty() || !operation.needs_login || token_ != nullptr || is_closing_) return false;
  operation.state = Operation::State::kWaitingForLogin;
  waiting_for_login_.push_back(operation.id);
  loop_.At(operation.deadline, [this, id = operation.id] { OnWaitedForLogin(id); });
  LogIn(work);
  return true;
}

void ClientCore::LogIn(Work& work) {
  if (logging_in_ != 0) return;
  v1::AuthenticateRequest request;
  request.set_user(options_.user);
  request.set_password(trims_password_ ? std::string(absl::StripTrailingAsciiWhitespace(options_.password))
                                       : options_.password);
  Operation& operation =
      Add(MakeOperation(Operation::Kind::kLocalRead, std::move(request),
                        [this](const StatusOr<v1::AuthenticateResponse>& response) { OnLoggedIn(response); }));
  logging_in_ = operation.id;
  Begin(operation, work);
}

void ClientCore::OnLoggedIn(const StatusOr<v1::AuthenticateResponse>& response) {
  const StatusOr<std::string> token = TokenOf(response);
  AttemptError error = LocalError(token.status().code(), std::string(token.status().message()));
  error.detail = ErrorDetailOf(token.status());
  Work work;
  {
    const std::lock_guard lock(mutex_);
    logging_in_ = 0;
    // An editor may have left blanks in a password file, but a password may also end with some.
    const bool is_wrong = error.detail.reason() == v1::ErrorDetail::REASON_WRONG_PASSWORD;
    if (is_wrong)
      trims_password_ = !trims_password_ && absl::StripTrailingAsciiWhitespace(options_.password) != options_.password;
    const bool continues = token.ok() || error.detail.transient() || (is_wrong && trims_password_);
    if (token.ok()) {
      token_ = std::make_shared<const std::string>(*token);
      for (const EndpointLines& lines : lines_) lines.pipeline->SetToken(*token);
    }
    for (const uint64_t id : std::exchange(waiting_for_login_, {})) {
      Operation* const operation = Find(id);
      if (operation == nullptr) continue;
      if (!token.ok()) operation->why = error;
      continues ? Begin(*operation, work) : EndWith(*operation, error, work);
    }
  }
  Do(work);
}

void ClientCore::OnWaitedForLogin(uint64_t id) {
  Work work;
  {
    const std::lock_guard lock(mutex_);
    Operation* const operation = Find(id);
    if (operation == nullptr || operation->state != Operation::State::kWaitingForLogin) return;
    const Operation* const login = Find(logging_in_);
    const AttemptError silence = LocalError(absl::StatusCode::kDeadlineExceeded, "the login has no response yet");
    EndWith(*operation, login != nullptr && login->why.has_value() ? *login->why : operation->why.value_or(silence),
            work);
  }
  Do(work);
}

bool ClientCore::RenewToken(Operation& operation, const AttemptError& error, Work& work) {
  if (options_.user.empty() || !operation.needs_login || is_closing_ || error.may_have_run) return false;
  // Without a token, a node takes the caller for the user of its certificate.
  const bool had_none = operation.token == nullptr || operation.token->empty();
  const bool may_help = error.code == absl::StatusCode::kUnauthenticated ||
                        (had_none && error.code == absl::StatusCode::kPermissionDenied);
  if (!may_help || operation.logins++ == kLoginsPerRequestMax) return false;
  if (token_ == operation.token) token_ = nullptr;
  Begin(operation, work);
  return true;
}

}  // namespace decree::rpc
