#include "rpc/client/core/client_core.h"

#include <algorithm>

#include "rpc/client/core/methods.h"
#include "rpc/client/errors.h"
#include "rpc/common/grpc_status.h"

namespace decree::rpc {
namespace {

// How often a request may be sent on at once because a node named another leader, or could not help.
constexpr int kRedirectsMax = 4;
// The most parts into which a request's time is divided among endpoints; a smaller part would be too short for an
// answer.
constexpr int64_t kSharesMax = 3;
constexpr Duration kShareMin = Milliseconds(500);
// How long an endpoint may take to connect while there is another.
constexpr Duration kConnectTime = Milliseconds(200);
// While no node can help, one is asked again after a random pause, from this to twice as long.
constexpr Duration kScoutEvery = Milliseconds(50);
// A request with less time left is not sent again after a pause.
constexpr Duration kLastPause = Milliseconds(20);

bool IsTooStale(const AttemptError& error) { return error.detail.reason() == v1::ErrorDetail::REASON_TOO_STALE; }

}  // namespace

// ---- Attempts ----

Endpoints::Choice ClientCore::Choose(const Operation& operation, Time now) {
  switch (operation.kind) {
    case Operation::Kind::kOneNode:
      return {.endpoint = operation.endpoint};
    case Operation::Kind::kRead:
    case Operation::Kind::kLocalRead:
      return ChooseForRead(operation, now);
    default:
      return endpoints_.ChooseForLeader(now);
  }
}

void ClientCore::Begin(Operation& operation, Work& work) {
  const Time now = loop_.Now();
  if (now >= operation.deadline) {
    return EndWith(operation,
                   operation.why.value_or(LocalError(absl::StatusCode::kDeadlineExceeded, "the deadline has passed")),
                   work);
  }
  if (AwaitsLogin(operation, work)) return;
  if (options_.sessions && operation.IsWrite() && !EnterSession(operation, work)) return;
  if (!parked_.empty() && NeedsLeader(operation)) return Park(operation, work);
  if (operation.IsRead() && AwaitsSurvey(operation, now, work)) return;
  Send(operation, now, work);
  if (std::exchange(operation.may_be_hedged, false)) ExpectHedge(operation, now);
}

void ClientCore::Send(Operation& operation, Time now, Work& work) {
  const Endpoints::Choice choice = Choose(operation, now);
  operation.endpoint = choice.endpoint;
  operation.asked_leader_only = choice.no_forwarding;
  operation.sent_at = now;
  operation.state = Operation::State::kInFlight;
  ++operation.attempts;

  v1::RequestHeader header;
  header.set_no_forwarding(choice.no_forwarding);
  header.set_session(operation.session);
  header.set_number(operation.number);
  if (operation.number != 0) header.set_first_unanswered(FloorFor(operation, now));
  operation.token = token_;
  operation.Prepare(header);

  operation.give_up_at = now + PatienceFor(operation, now);
  work.send.push_back(&operation);
  if (endpoints_.size() == 1 || endpoints_.IsProven(choice.endpoint)) return;
  loop_.At(now + kConnectTime,
           [this, id = operation.id, attempt = operation.attempts] { OnConnectTimePassed(id, attempt); });
}

Duration ClientCore::PatienceFor(const Operation& operation, Time now) const {
  const Duration left = operation.deadline - now;
  // A single endpoint is given all of the time, and so is the only one that a request can be sent to.
  if (endpoints_.size() == 1 || !IsRepeatable(operation)) return left;
  // Each endpoint that may still have to be tried gets its part.
  const auto shares = std::min<int64_t>(kSharesMax, endpoints_.size());
  const Duration share = left / std::max<int64_t>(shares - operation.silences, 1);
  const Duration usual = std::min(options_.attempt_timeout, std::max(share, kShareMin));
  const Duration in_line = operation.IsWrite() ? write_times_[operation.endpoint].Patience(now) : Duration::zero();
  return std::min(left, std::max(usual, in_line));
}

void ClientCore::OnConnectTimePassed(uint64_t id, int attempt) {
  Operation* operation = nullptr;
  {
    const std::lock_guard lock(mutex_);
    operation = Find(id);
    if (operation == nullptr) return;
    const bool is_under_way = operation->state == Operation::State::kInFlight && operation->attempts == attempt;
    if (!is_under_way || endpoints_.IsProven(operation->endpoint) || !MayBeSentAgain(*operation)) return;
  }
  // Attempts end only on this thread, so this one is still under way.
  operation->Withdraw(lines_[operation->endpoint]);
}

void ClientCore::OnAttemptEnded(Operation& operation) {
  Work work;
  {
    const std::lock_guard lock(mutex_);
    const Time now = loop_.Now();
    if (operation.end.status.ok() || operation.end.detail.has_value()) signs_[operation.endpoint] = {.heard_at = now};
    operation.end.status.ok() ? OnAnswered(operation, now, work) : OnFailed(operation, now, work);
  }
  Do(work);
}

void ClientCore::OnAnswered(Operation& operation, Time now, Work& work) {
  if (operation.IsWrite()) write_times_[operation.endpoint].Note(now - operation.sent_at, now);
  operation.asked_leader_only ? endpoints_.OnLed(operation.endpoint) : endpoints_.OnAnswered(operation.endpoint);
  budget_.OnSuccess();
  hedge_budget_.OnSuccess();
  if (NeedsLeader(operation)) Unpark(work);
  if (operation.hedge_of != 0) OnHedgeAnswered(operation, work);
  End(operation, OkStatus(), work);
}

void ClientCore::OnFailed(Operation& operation, Time now, Work& work) {
  if (operation.aborted.has_value()) {
    operation.may_have_run |= ReadAttemptError(operation.end, "", Duration::zero()).may_have_run;
    return EndWith(operation, *operation.aborted, work);
  }
  const AttemptError error = Diagnose(operation, now);
  if (error.is_silent) ++operation.silences;
  NoteBehind(operation, error, now);
  const v1::ErrorDetail::Reason reason = error.detail.reason();
  if (RenewToken(operation, error, work)) return;
  if (reason == v1::ErrorDetail::REASON_SESSION_UNKNOWN && RenewSession(operation, work)) return;
  if (reason == v1::ErrorDetail::REASON_SESSION_FULL && operation.session == session_.id) session_.numbers.ReleaseAll();
  operation.may_have_run |= error.may_have_run;
  // The session keeps such a refusal, so it holds for the earlier copies too.
  if (operation.session != 0 && IsUnmetCondition(reason)) operation.may_have_run = false;
  if (NeedsLeader(operation) && !error.is_transient && !error.is_broken) Unpark(work);
  // An attempt that was cut short by the request's deadline says less than the one before.
  const bool was_cut_short =
      error.code == absl::StatusCode::kDeadlineExceeded && operation.give_up_at >= operation.deadline;
  if (was_cut_short && operation.why.has_value()) return EndWith(operation, *operation.why, work);
  operation.why = error;
  if (error.asks_another || IsTooStale(error)) operation.said = error;
  operation.was_too_stale |= IsTooStale(error);
  const bool has_asked_all = operation.behind.has_value() && endpoints_.size() == 1;
  if (!error.is_transient || !MayBeSentAgain(operation) || has_asked_all) return EndWith(operation, error, work);
  Retry(operation, error, now, work);
}

void ClientCore::Retry(Operation& operation, const AttemptError& error, Time now, Work& work) {
  if (IsRedirected(operation, error, now)) {
    ++operation.redirects;
    return Send(operation, now, work);
  }
  if (error.asks_another && NeedsLeader(operation)) {
    why_parked_ = error;
    CutVerdict(why_parked_.text, why_parked_.detail);  // It was about that other request.
    return Park(operation, work);
  }
  Pause(operation, work);
}

AttemptError ClientCore::Diagnose(const Operation& operation, Time now) {
  const std::string& address = endpoints_.address(operation.endpoint);
  const Duration waited = now - operation.sent_at;
  AttemptError error = ReadAttemptError(operation.end, address, waited);
  error.text += HandshakeAdvice(operation.end.status, /*uses_tls=*/!options_.tls.cacert.empty(),
                                /*has_certificate=*/!options_.tls.cert.empty());
  if (error.is_broken && error.code == absl::StatusCode::kDeadlineExceeded) {
    Signs& signs = signs_[operation.endpoint];
    signs.unanswered_since = std::min(signs.unanswered_since, std::max(operation.sent_at, signs.heard_at));
    if (signs.heard_at > now - waited / 2) {
      error.is_broken = error.is_silent = false;
      error.text = StrCat(address, " is busy, and did not start the request within ", ToMilliseconds(waited), " ms");
    } else if (now - signs.unanswered_since < std::min({kShareMin, options_.timeout, options_.attempt_timeout}) / 2) {
      // One caller's haste must not send all other requests elsewhere.
      return error;
    }
  }
  NoteEndpoint(operation, error, now);
  return error;
}

void ClientCore::NoteEndpoint(const Operation& operation, const AttemptError& error, Time now) {
  if (error.is_silent) return endpoints_.OnSilent(operation.endpoint, now);
  if (error.is_broken) return endpoints_.OnBroken(operation.endpoint, now);
  endpoints_.OnAnswered(operation.endpoint);
  const bool is_unavailable = error.code == absl::StatusCode::kUnavailable;
  if (is_unavailable) endpoints_.OnNotLeading(operation.endpoint);
  if (error.asks_another) endpoints_.OnOfNoUse(operation.endpoint, now);
  const std::string& leader = error.detail.leader_address();
  if (leader.empty() || (is_unavailable && leader == endpoints_.address(operation.endpoint))) return;
  endpoints_.OnLeaderHint(leader, now);
}

bool ClientCore::IsRedirected(const Operation& operation, const AttemptError& error, Time now) const {
  if (error.code != absl::StatusCode::kUnavailable || operation.redirects >= kRedirectsMax) return false;
  if (now >= operation.deadline) return false;
  if (error.asks_another || IsTooStale(error)) return endpoints_.HasAnother(operation.endpoint, now);
  return operation.asked_leader_only && !error.may_have_run && !error.detail.leader_address().empty() &&
         endpoints_.leader() != operation.endpoint;
}

void ClientCore::Pause(Operation& operation, Work& work) {
  const Time now = loop_.Now();
  const Duration left = operation.deadline - now;
  const Duration least = operation.why->retry_after();
  if (left < kLastPause || least >= left) return EndWith(operation, *operation.why, work);
  // Near the deadline, try more often rather than give up with time left.
  const Duration pause = least + std::min(Backoff(options_.backoff, ++operation.failures, jitter_), (left - least) / 2);
  operation.state = Operation::State::kPausing;
  loop_.At(now + pause, [this, id = operation.id] { OnPauseEnded(id); });
}

void ClientCore::OnPauseEnded(uint64_t id) {
  Work work;
  {
    const std::lock_guard lock(mutex_);
    const auto found = operations_.find(id);
    if (found == operations_.end()) return;
    Operation& operation = *found->second;
    AttemptError& why = *operation.why;
    if (why.was_sent && !budget_.TryTake(loop_.Now())) {
      why.was_held_back = true;
      Pause(operation, work);
    } else {
      Begin(operation, work);
    }
  }
  Do(work);
}

// ---- While no node is of use ----

bool ClientCore::NeedsLeader(const Operation& operation) {
  return operation.kind != Operation::Kind::kLocalRead && operation.kind != Operation::Kind::kOneNode;
}

void ClientCore::Park(Operation& operation, Work& work) {
  if (!operation.why.has_value()) operation.why = why_parked_;
  const Time now = loop_.Now();
  if (now + kScoutEvery >= operation.deadline) return EndWith(operation, *operation.why, work);
  operation.state = Operation::State::kParked;
  // A request that tests the nodes comes back here after each attempt; its timer is set once.
  if (!std::exchange(operation.was_parked, true)) {
    loop_.At(operation.deadline - kScoutEvery, [this, id = operation.id] { OnParkedForLong(id); });
  }
  parked_.push_back(operation.id);
  SetScout(now);
}

void ClientCore::OnParkedForLong(uint64_t id) {
  Work work;
  {
    const std::lock_guard lock(mutex_);
    const auto found = operations_.find(id);
    if (found == operations_.end() || found->second->state != Operation::State::kParked) return;
    EndWith(*found->second, *found->second->why, work);
  }
  Do(work);
}

void ClientCore::SetScout(Time now) {
  if (std::exchange(is_scout_set_, true)) return;
  loop_.At(now + kScoutEvery + jitter_.UpTo(kScoutEvery), [this] { OnScoutDue(); });
}

void ClientCore::OnScoutDue() {
  Work work;
  {
    const std::lock_guard lock(mutex_);
    is_scout_set_ = false;
    const Time now = loop_.Now();
    while (!parked_.empty()) {
      const auto found = operations_.find(parked_.front());
      parked_.pop_front();
      if (found == operations_.end()) continue;
      Send(*found->second, now, work);
      break;
    }
    if (!parked_.empty()) SetScout(now);
  }
  Do(work);
}

void ClientCore::Unpark(Work& work) {
  for (const uint64_t id : std::exchange(parked_, {})) {
    const auto found = operations_.find(id);
    if (found != operations_.end()) Begin(*found->second, work);
  }
}

bool ClientCore::MayBeSentAgain(const Operation& operation) {
  if (operation.kind == Operation::Kind::kOneNode) return false;
  return IsRepeatable(operation) || !operation.may_have_run;
}

bool ClientCore::IsRepeatable(const Operation& operation) {
  switch (operation.kind) {
    case Operation::Kind::kWrite:
      return operation.session != 0;
    case Operation::Kind::kRead:
    case Operation::Kind::kLocalRead:
    case Operation::Kind::kRepeatable:
      return true;
    case Operation::Kind::kLeaderOnly:
    case Operation::Kind::kOneNode:
      return false;
  }
  return false;
}

// ---- The end ----

void ClientCore::EndWith(Operation& operation, const AttemptError& error, Work& work) {
  const bool is_unknown = operation.IsWrite() && operation.may_have_run;
  if (is_unknown && operation.number != 0 && operation.session == session_.id) {
    session_.numbers.Hold(operation.number, loop_.Now() + options_.outcome_time);
  }
  AttemptError told = error.is_broken && operation.said.has_value() ? *operation.said : error;
  const size_t reachable = endpoints_.CountReachable(loop_.Now());
  // A node that has no leader cannot tell which others the client has found dead.
  if (told.asks_another && NeedsLeader(operation) && reachable < endpoints_.size()) {
    told.text = StrCat(reachable, " of ", endpoints_.size(), " nodes can be reached; ", told.text);
  }
  End(operation,
      MakeRequestError(told, {.what = operation.name,
                              .is_write = operation.IsWrite(),
                              .is_read = operation.IsRead(),
                              .changes_cluster = operation.changes_cluster,
                              .may_have_run = operation.may_have_run,
                              .attempts = operation.attempts,
                              .session = operation.session,
                              .number = operation.number}),
      work);
}

void ClientCore::End(Operation& operation, Status status, Work& work) {
  pending_bytes_ -= operation.bytes + kOverheadBytes;
  if (waiting_for_room_ > 0) has_room_.notify_all();
  std::erase(waiting_, operation.id);
  for (const uint64_t id : operation.hedges) {
    if (Operation* const hedge = Find(id); hedge != nullptr && !hedge->aborted.has_value()) {
      Abort(*hedge, CancelledError(), work);
    }
  }
  if (operation.number != 0 && operation.session == session_.id) {
    session_.numbers.End(operation.number);
  }
  ++ending_;
  work.end.emplace_back(std::move(operations_.extract(operation.id).mapped()), std::move(status));
}

}  // namespace decree::rpc
