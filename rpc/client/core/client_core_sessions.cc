// The part of `ClientCore` that deals with sessions.

#include <algorithm>
#include <utility>

#include "rpc/client/core/client_core.h"
#include "rpc/client/core/methods.h"
#include "rpc/client/errors.h"

namespace decree::rpc {
namespace {

// How often a write may move to a new session because its own has expired.
constexpr int kRenewalsMax = 3;
// How long closing the session may take when the client is destroyed. A session left open expires.
constexpr Duration kCloseMax = Milliseconds(300);

}  // namespace

bool ClientCore::EnterSession(Operation& operation, Work& work) {
  if (operation.session != 0) return true;
  if (session_.id != 0) {
    operation.session = session_.id;
    operation.number = session_.numbers.Take();
    return true;
  }
  operation.state = Operation::State::kWaitingForSession;
  waiting_.push_back(operation.id);
  loop_.At(operation.deadline, [this, id = operation.id] { OnWaitedForSession(id); });
  OpenSession(work);
  return false;
}

void ClientCore::Release(uint64_t session, uint64_t number) {
  const std::lock_guard lock(mutex_);
  if (session == session_.id) session_.numbers.Release(number);
}

uint64_t ClientCore::FloorFor(const Operation& operation, Time now) {
  session_.numbers.ReleaseOld(now);
  // The numbers of a session that was given up are forgotten, but this one is still waited for.
  return operation.session == session_.id ? session_.numbers.floor() : 1;
}

void ClientCore::OpenSession(Work& work) {
  if (opening_ != 0) return;
  Operation& operation =
      Add(MakeOperation(Operation::Kind::kRepeatable, v1::OpenSessionRequest(),
                        [this](const StatusOr<v1::OpenSessionResponse>& response) { OnSessionOpened(response); }));
  opening_ = operation.id;
  Begin(operation, work);
}

void ClientCore::OnSessionOpened(const StatusOr<v1::OpenSessionResponse>& response) {
  Work work;
  {
    const std::lock_guard lock(mutex_);
    opening_ = 0;
    if (response.ok()) {
      session_ = {.id = response->session(), .numbers = {}};
      why_no_session_.reset();
      for (const uint64_t id : std::exchange(waiting_, {})) Begin(*operations_.at(id), work);
    } else {
      OnSessionNotOpened(response.status(), work);
    }
  }
  Do(work);
}

void ClientCore::OnSessionNotOpened(const Status& status, Work& work) {
  // No write was sent.
  AttemptError error = LocalError(status.code(), std::string(status.message()));
  error.detail = ErrorDetailOf(status);
  error.is_transient = error.detail.transient();
  if (!error.is_transient) {
    for (const uint64_t id : std::exchange(waiting_, {})) EndWith(*operations_.at(id), error, work);
  }
  why_no_session_ = std::move(error);
  // Later requests still have time left.
  if (!waiting_.empty()) OpenSession(work);
}

AttemptError ClientCore::WhyNoSession() const {
  const auto opening = operations_.find(opening_);
  if (opening == operations_.end()) {
    return why_no_session_.value_or(LocalError(absl::StatusCode::kDeadlineExceeded, "no session could be opened"));
  }
  const Operation& open = *opening->second;
  // What a node said earlier tells more than a connection that fails now.
  const bool was_told =
      why_no_session_.has_value() && why_no_session_->detail.reason() == v1::ErrorDetail::REASON_ASK_ANOTHER;
  if (was_told && !open.said.has_value()) return *why_no_session_;
  const std::optional<AttemptError>& why = open.said.has_value() ? open.said : open.why;
  if (why.has_value()) {
    AttemptError error = LocalError(why->code, StrCat(open.name, ": ", why->text));
    error.detail = why->detail;
    return error;
  }
  return why_no_session_.value_or(
      LocalError(absl::StatusCode::kDeadlineExceeded,
                 StrCat(open.name, ": ", endpoints_.address(open.endpoint), " has not responded")));
}

void ClientCore::OnWaitedForSession(uint64_t id) {
  Work work;
  {
    const std::lock_guard lock(mutex_);
    const auto found = operations_.find(id);
    if (found == operations_.end()) return;
    if (found->second->state != Operation::State::kWaitingForSession) return;
    EndWith(*found->second, WhyNoSession(), work);
  }
  Do(work);
}

bool ClientCore::RenewSession(Operation& operation, Work& work) {
  if (operation.session == session_.id) session_ = {};
  // An earlier copy may have been carried out before the session expired.
  if (operation.number == 0 || operation.may_have_run || operation.renewals == kRenewalsMax) {
    return false;
  }
  ++operation.renewals;
  operation.session = 0;
  operation.number = 0;
  Begin(operation, work);
  return true;
}

void ClientCore::CloseSession() {
  Work work;
  {
    const std::lock_guard lock(mutex_);
    if (session_.id == 0 || session_.numbers.HasHeld()) return;
    Operation& operation = Add(MakeOperation(Operation::Kind::kRepeatable, v1::CloseSessionRequest(),
                                             [](const StatusOr<v1::CloseSessionResponse>&) {}));
    operation.session = session_.id;
    operation.deadline = std::min(operation.deadline, loop_.Now() + kCloseMax);
    Begin(operation, work);
  }
  Do(work);
}

}  // namespace decree::rpc
