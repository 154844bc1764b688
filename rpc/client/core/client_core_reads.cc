// The part of `ClientCore` that chooses the node for a read.

#include <algorithm>
#include <optional>
#include <utility>

#include "rpc/client/core/client_core.h"
#include "rpc/client/core/methods.h"

namespace decree::rpc {
namespace {

// How long the first reads wait for a probe to tell where they should go.
constexpr Duration kSurveyTime = Milliseconds(200);

}  // namespace

Prefer ClientCore::PreferenceOf(const Operation& read) const {
  if (read.was_too_stale) return Prefer::kLeader;
  return options_.prefer.value_or(NeedsLeader(read) ? Prefer::kLeader : Prefer::kSpread);
}

Endpoints::Choice ClientCore::ChooseForRead(const Operation& read, Time now) {
  if (NeedsLeader(read) && PreferenceOf(read) == Prefer::kLeader) return endpoints_.ChooseForLeader(now);
  const std::optional<size_t> preferred = FindPreferred(read, now);
  return preferred.has_value() ? Endpoints::Choice{.endpoint = *preferred} : endpoints_.ChooseAny(now);
}

std::optional<size_t> ClientCore::FindPreferred(const Operation& read, Time now) {
  switch (PreferenceOf(read)) {
    case Prefer::kLeader:
      return endpoints_.leader();
    case Prefer::kNearest:
      // A node that has failed the request once may do so again, though it serves others.
      if (read.failures > 0) return std::nullopt;
      return distances_.Nearest([&](size_t endpoint) { return !endpoints_.IsLeftOut(endpoint, now); });
    case Prefer::kSpread:
      break;
  }
  return std::nullopt;
}

bool ClientCore::AwaitsSurvey(Operation& read, Time now, Work& work) {
  // An answer that any node could have given does not tell who leads.
  const bool needs_probes =
      options_.prefer == Prefer::kNearest || (options_.prefer == Prefer::kLeader && !NeedsLeader(read));
  if (!needs_probes || endpoints_.size() == 1) return false;
  for (const size_t endpoint : distances_.TakeDue(now)) Probe(endpoint, now, work);
  if (survey_ends_at_ == kTimeNever) {
    survey_ends_at_ = now + std::min(kSurveyTime, options_.timeout / 4);
    loop_.At(survey_ends_at_, [this] { OnSurveyNews(); });
  }
  if (now >= survey_ends_at_ || FindPreferred(read, now).has_value()) return false;
  read.state = Operation::State::kWaitingForSurvey;
  surveyed_for_.push_back(read.id);
  return true;
}

void ClientCore::Probe(size_t endpoint, Time now, Work& work) {
  Operation& probe = Add(MakeOperation(
      Operation::Kind::kOneNode, v1::NodeStatusRequest(),
      [this, endpoint, now](const StatusOr<v1::NodeStatusResponse>& status) { OnProbed(endpoint, now, status); }));
  probe.endpoint = endpoint;
  Send(probe, now, work);
}

void ClientCore::OnProbed(size_t endpoint, Time sent_at, const StatusOr<v1::NodeStatusResponse>& status) {
  {
    const std::lock_guard lock(mutex_);
    distances_.OnProbed(endpoint, status.ok() ? std::optional(loop_.Now() - sent_at) : std::nullopt);
    status.ok() && status->role() == "leader" ? endpoints_.OnLed(endpoint) : endpoints_.OnNotLeading(endpoint);
  }
  OnSurveyNews();
}

void ClientCore::OnSurveyNews() {
  Work work;
  {
    const std::lock_guard lock(mutex_);
    for (const uint64_t id : std::exchange(surveyed_for_, {})) {
      const auto found = operations_.find(id);
      if (found != operations_.end()) Begin(*found->second, work);
    }
  }
  Do(work);
}

}  // namespace decree::rpc
