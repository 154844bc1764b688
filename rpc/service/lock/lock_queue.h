#pragma once
// The keys of one lock in the order of their create revisions, kept current in memory by a watch.
//
// A range scan for each hand-over would be slow: the same few keys are written and deleted all the time, and LevelDB
// passes each of their old versions.
//
// Not thread-safe.

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "rpc/service/kv/kv_service.h"
#include "rpc/service/watch/watch_service.h"

namespace decree::rpc {

class LockQueue final : public WatchSink, public std::enable_shared_from_this<LockQueue> {
 public:
  // Its functions may subscribe and unsubscribe.
  class Listener {
   public:
    virtual ~Listener() = default;
    virtual void OnChange() = 0;
    // The node has lost its quorum. Called in every iteration of the event loop until it is back.
    virtual void OnCutOff() = 0;
    // The queue has closed.
    virtual void OnAbort(const Failure& failure) = 0;
  };
  using ListenerPtr = std::shared_ptr<Listener>;

  // `total_bytes` counts the memory of all queues, and must outlive `Close`.
  LockQueue(std::string prefix, size_t& total_bytes) : prefix_(std::move(prefix)), total_bytes_(total_bytes) {}

  // Callers of all users share the queue, so it reads with the node's own rights.
  void Load(KvService& kv, WatchService& watches, const AnyCallPtr& caller);
  // Runs `then` once the queue has every change that the node has applied by now, unless it closes first.
  void WhenCaughtUp(std::function<void()> then);
  void ReportCutOff();
  // Drops all listeners without notice.
  void Close();

  // The listener hears when `key` changes or becomes the holder's; with the empty key, when the holder changes.
  void Subscribe(const std::string& key, ListenerPtr listener) { listeners_.emplace(key, std::move(listener)); }
  void Unsubscribe(const std::string& key, const Listener& listener);

  // The queue reflects this revision; 0 while it loads.
  uint64_t revision() const { return revision_; }
  // Null if there is none. Valid until the next change.
  const v1::KeyValue* Holder() const { return order_.empty() ? nullptr : Find(order_.begin()->second); }
  const v1::KeyValue* Find(const std::string& key) const;
  bool is_closed() const { return is_closed_; }
  bool has_listeners() const { return !listeners_.empty(); }

 private:
  bool IsReady() override { return true; }
  void Deliver(const WatchUpdate& update) override;
  void Abort(const Failure& failure) override;

  void Set(v1::KeyValue record);
  // Aborts and returns false if the queue is over its limits.
  bool CheckSize(bool is_complete);
  void Publish(uint64_t revision);

  const std::string prefix_;
  size_t& total_bytes_;
  size_t bytes_ = 0;
  uint64_t revision_ = 0;
  std::shared_ptr<WatchSession> session_;
  std::map<std::string, v1::KeyValue> records_;
  std::set<std::pair<uint64_t, std::string>> order_;
  std::set<std::string> changed_;  // since the last `Publish`
  std::string holder_;             // at the last `Publish`
  std::multimap<std::string, ListenerPtr> listeners_;
  std::vector<std::function<void()>> when_caught_up_;
  bool is_closed_ = false;
};

}  // namespace decree::rpc
