#include "decree/mirror.h"

#include <utility>

#include "rpc/client/recipes/prefix_follower.h"

namespace decree {

Result<std::unique_ptr<Mirror>> Mirror::Create(Client& client, std::string prefix, const CallOptions& options) {
  std::unique_ptr<Mirror> mirror(new Mirror(client, std::move(prefix)));
  RETURN_IF_ERROR(mirror->Load(options));
  mirror->thread_ = std::jthread([self = mirror.get()](const std::stop_token& stop) { self->Run(stop); });
  return mirror;
}

Status Mirror::Load(CallOptions options) {
  ASSIGN_OR_RETURN(rpc::WatchedKeys loaded, rpc::ListAndWatch(client_, prefix_, std::move(options)));
  watcher_ = std::move(loaded.watcher);
  const std::lock_guard lock(mutex_);
  keys_.swap(loaded.keys);
  revision_ = loaded.revision;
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
  for (const v1::WatchEvent& event : *events) rpc::ApplyEvent(event, keys_);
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
