#include "decree/mirror.h"

#include <utility>

#include "rpc/client/core/resuming_stream.h"

namespace decree {

Result<std::unique_ptr<Mirror>> Mirror::Create(Client& client, std::string prefix, const CallOptions& options) {
  std::unique_ptr<Mirror> mirror(new Mirror(client, std::move(prefix)));
  RETURN_IF_ERROR(mirror->Load(options));
  mirror->thread_ = std::jthread([self = mirror.get()](const std::stop_token& stop) { self->Run(stop); });
  return mirror;
}

Status Mirror::Load(CallOptions options) {
  options.read = v1::READ_MODE_LINEARIZABLE;
  v1::RangeRequest range;
  range.set_prefix(prefix_);
  RangeReader reader(client_, range, options);
  Keys keys;
  while (true) {
    ASSIGN_OR_RETURN(const std::optional<v1::RangeResponse> page, reader.Next());
    if (!page.has_value()) break;
    for (const v1::KeyValue& kv : page->kvs()) keys.emplace_hint(keys.end(), kv.key(), kv);
  }
  v1::CreateWatch watch;
  watch.set_prefix(prefix_);
  watch.set_from_revision(reader.revision() + 1);
  ASSIGN_OR_RETURN(watcher_, Watcher::Create(client_, watch, options));
  const std::lock_guard lock(mutex_);
  keys_.swap(keys);
  revision_ = reader.revision();
  return OkStatus();
}

Status Mirror::Follow(const std::stop_token& stop) {
  const Result<std::vector<v1::WatchEvent>> events = watcher_->Next({.timeout = Seconds(1), .stop = stop});
  if (absl::IsDeadlineExceeded(events.status())) return watcher_->connection();
  if (!events.ok()) {
    watcher_.reset();
    return events.status();
  }
  const std::lock_guard lock(mutex_);
  for (const v1::WatchEvent& event : *events) {
    keys_.erase(event.kv().key());
    if (!event.deleted()) keys_.emplace(event.kv().key(), event.kv());
  }
  revision_ = watcher_->revision();
  return OkStatus();
}

void Mirror::Run(const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    const Status status = watcher_ == nullptr ? Load({.stop = stop}) : Follow(stop);
    {
      const std::lock_guard lock(mutex_);
      status_ = CallStatus(status);
    }
    changed_.notify_all();
    if (watcher_ == nullptr) rpc::SleepUntil(std::chrono::steady_clock::now() + client_.options().backoff.max, stop);
  }
}

std::optional<v1::KeyValue> Mirror::Get(const std::string& key) const {
  const std::lock_guard lock(mutex_);
  const auto found = keys_.find(key);
  return found == keys_.end() ? std::nullopt : std::optional(found->second);
}

Mirror::Keys Mirror::Snapshot() const {
  const std::lock_guard lock(mutex_);
  return keys_;
}

uint64_t Mirror::revision() const {
  const std::lock_guard lock(mutex_);
  return revision_;
}

bool Mirror::WaitFor(uint64_t revision, std::chrono::nanoseconds timeout) const {
  std::unique_lock lock(mutex_);
  return changed_.wait_until(lock, rpc::WaitDeadlineOf({.timeout = timeout}), [&] { return revision_ >= revision; });
}

CallStatus Mirror::status() const {
  const std::lock_guard lock(mutex_);
  return status_;
}

}  // namespace decree
