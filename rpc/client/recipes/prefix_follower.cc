#include "rpc/client/recipes/prefix_follower.h"

#include "rpc/client/errors.h"

namespace decree::rpc {

StatusOr<WatchedKeys> ListAndWatch(Client& client, const std::string& prefix, CallOptions options) {
  options.read = v1::READ_MODE_LINEARIZABLE;
  v1::RangeRequest range;
  range.set_prefix(prefix);
  RangeReader reader(client, range, options);
  WatchedKeys state;
  while (true) {
    ASSIGN_OR_RETURN(const std::optional<v1::RangeResponse> page, reader.Next());
    if (!page.has_value()) break;
    for (const v1::KeyValue& kv : page->kvs()) state.keys.emplace_hint(state.keys.end(), kv.key(), kv);
  }
  state.revision = reader.revision();
  v1::CreateWatch watch;
  watch.set_prefix(prefix);
  watch.set_from_revision(state.revision + 1);
  ASSIGN_OR_RETURN(state.watcher, Watcher::Create(client, watch, options));
  return state;
}

void ApplyEvent(const v1::WatchEvent& event, KeyMap& keys) {
  keys.erase(event.kv().key());
  if (!event.deleted()) keys.emplace(event.kv().key(), event.kv());
}

Status AsRequestError(const Status& error) {
  return absl::IsDeadlineExceeded(error) ? WithDetail(absl::UnavailableError(error.message()), ErrorDetailOf(error))
                                         : error;
}

const v1::KeyValue* PrefixFollower::Find(const std::string& key) const {
  const auto found = state_.keys.find(key);
  return found == state_.keys.end() ? nullptr : &found->second;
}

Status PrefixFollower::Load(SteadyTime until, const std::stop_token& stop) {
  while (true) {
    StatusOr<WatchedKeys> loaded = ListAndWatch(client_, prefix_, {.stop = stop});
    if (loaded.ok()) {
      state_ = *std::move(loaded);
      return OkStatus();
    }
    const SteadyTime retry_at = std::chrono::steady_clock::now() + client_.options().backoff.base;
    // An unreachable cluster is an error only at the start.
    const bool may_retry = state_.revision != 0 && CallStatus(loaded.status()).is_transient();
    if (!may_retry || retry_at > until) return AsRequestError(loaded.status());
    SleepUntil(retry_at, stop);
  }
}

Status PrefixFollower::Advance(SteadyTime until, const std::stop_token& stop) {
  if (state_.watcher == nullptr) return Load(until, stop);
  if (unapplied_.empty()) {
    const Result<std::vector<v1::WatchEvent>> events =
        state_.watcher->Next({.timeout = until - std::chrono::steady_clock::now(), .stop = stop});
    if (absl::IsOutOfRange(events.status())) {
      state_.watcher.reset();
      return Load(until, stop);
    }
    RETURN_IF_ERROR(events.status());
    unapplied_.assign(events->begin(), events->end());
  }
  state_.revision = unapplied_.front().kv().mod_revision();
  for (; !unapplied_.empty() && unapplied_.front().kv().mod_revision() == state_.revision; unapplied_.pop_front())
    ApplyEvent(unapplied_.front(), state_.keys);
  return OkStatus();
}

}  // namespace decree::rpc
