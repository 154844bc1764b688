#include "rpc/service/lock/lock_queue.h"

#include <vector>

#include "rpc/service/sub_call.h"

namespace decree::rpc {
namespace {

constexpr size_t kLockQueueBytesMax = 6 << 20;
constexpr size_t kAllLockQueuesBytesMax = 32 << 20;

size_t MemoryOf(const v1::KeyValue& record) { return 3 * record.key().size() + record.value().size() + 256; }

}  // namespace

void LockQueue::Load(KvService& kv, WatchService& watches, const AnyCallPtr& caller) {
  v1::RangeRequest request;
  request.set_prefix(prefix_);
  const auto on_page = [this, &watches, client = ClientOf(caller->caller())](v1::RangeResponse& page) {
    if (is_closed_) return;
    for (v1::KeyValue& record : *page.mutable_kvs()) Set(std::move(record));
    if (!CheckSize(page.next().empty())) return;
    session_ = watches.Open(client, {.is_system = true}, /*needs_quorum=*/false, *this);
    const WatchSpec spec{.filter = {.range = kv::KeyRange().WithPrefix(prefix_)}, .from = page.revision() + 1};
    if (const std::optional<Failure> failure = session_->Add(0, spec)) return Abort(*failure);
    for (const auto& [key, listener] : listeners_) changed_.insert(key);
    if (!when_caught_up_.empty()) session_->RequestProgress();
    Publish(page.revision());
  };
  kv.Serve(
      MakeSubCall<v1::RangeResponse>(SystemCallerFor(*caller), std::move(request), on_page,
                                     [self = shared_from_this()](const Failure& failure) { self->Abort(failure); }));
}

void LockQueue::WhenCaughtUp(std::function<void()> then) {
  if (is_closed_) return;
  when_caught_up_.push_back(std::move(then));
  if (session_ != nullptr) session_->RequestProgress();
}

void LockQueue::ReportCutOff() {
  std::vector<ListenerPtr> all;
  for (const auto& [key, listener] : listeners_) all.push_back(listener);
  for (const ListenerPtr& listener : all) listener->OnCutOff();
}

void LockQueue::Close() {
  is_closed_ = true;
  when_caught_up_.clear();
  if (session_ != nullptr) session_->Close();
  total_bytes_ -= std::exchange(bytes_, 0);
  records_.clear();
  order_.clear();
  listeners_.clear();
}

void LockQueue::Abort(const Failure& failure) {
  const std::shared_ptr<LockQueue> self = shared_from_this();
  const auto listeners = std::exchange(listeners_, {});
  Close();
  for (const auto& [key, listener] : listeners) listener->OnAbort(failure);
}

void LockQueue::Unsubscribe(const std::string& key, const Listener& listener) {
  for (auto [at, end] = listeners_.equal_range(key); at != end; ++at) {
    if (at->second.get() != &listener) continue;
    listeners_.erase(at);
    return;
  }
}

const v1::KeyValue* LockQueue::Find(const std::string& key) const {
  const auto found = records_.find(key);
  return found == records_.end() ? nullptr : &found->second;
}

void LockQueue::Deliver(const WatchUpdate& update) {
  if (update.oldest != 0) return Abort(AskAnother("this node fell behind a compaction; try again"));
  const std::shared_ptr<LockQueue> self = shared_from_this();
  if (update.id == WatchUpdate::kAllWatches) {
    for (const std::function<void()>& then : std::exchange(when_caught_up_, {})) then();
  }
  for (size_t i = 0; i < update.events.size() && !is_closed_; ++i) {
    const kv::RecordedChange& change = *update.events[i].change;
    const uint64_t revision = change.revision().main;
    Set(kv::ToKeyValue(change.key, change.record));
    const bool continues =
        i + 1 < update.events.size() ? update.events[i + 1].change->revision().main == revision : update.is_fragment;
    if (CheckSize(/*is_complete=*/true) && !continues) Publish(revision);
  }
}

void LockQueue::Set(v1::KeyValue record) {
  const std::string& key = *changed_.insert(record.key()).first;
  total_bytes_ -= bytes_;
  if (const v1::KeyValue* const former = Find(key)) {
    bytes_ -= MemoryOf(*former);
    order_.erase({former->create_revision(), key});
    records_.erase(key);
  }
  if (record.version() != 0) {
    bytes_ += MemoryOf(record);
    order_.emplace(record.create_revision(), key);
    records_.emplace(key, std::move(record));
  }
  total_bytes_ += bytes_;
}

bool LockQueue::CheckSize(bool is_complete) {
  if (!is_complete || bytes_ > kLockQueueBytesMax) {
    Abort(NotExecuted(absl::StatusCode::kFailedPrecondition,
                      "more than 10,000 keys or 1 MiB are stored under the lock's name; choose a name that other keys "
                      "do not start with"));
  } else if (total_bytes_ > kAllLockQueuesBytesMax) {
    Abort(Overloaded("the keys of the locks in use at this node exceed 32 MiB"));
  }
  return !is_closed_;
}

void LockQueue::Publish(uint64_t revision) {
  revision_ = revision;
  const std::string former = std::exchange(holder_, order_.empty() ? "" : order_.begin()->second);
  if (former != holder_ || changed_.contains(holder_)) changed_.insert({holder_, ""});
  std::vector<ListenerPtr> concerned;
  for (const std::string& key : std::exchange(changed_, {})) {
    for (auto [at, end] = listeners_.equal_range(key); at != end; ++at) concerned.push_back(at->second);
  }
  for (const ListenerPtr& listener : concerned) listener->OnChange();
}

}  // namespace decree::rpc
