#pragma once
// Follows the keys under a prefix on the caller's thread, one revision at a time.
//
// For one thread at a time.

#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "decree/watcher.h"
#include "rpc/client/core/resuming_stream.h"

namespace decree::rpc {

using KeyMap = std::map<std::string, v1::KeyValue>;

// The keys under a prefix at one revision, and a watcher of all later changes.
struct WatchedKeys {
  KeyMap keys;
  uint64_t revision = 0;
  std::unique_ptr<Watcher> watcher;
};
StatusOr<WatchedKeys> ListAndWatch(Client& client, const std::string& prefix, CallOptions options);
void ApplyEvent(const v1::WatchEvent& event, KeyMap& keys);

// A recipe reports kDeadlineExceeded only when its wait has timed out, so a request's own timeout becomes kUnavailable.
Status AsRequestError(const Status& error);

class PrefixFollower {
 public:
  // `client` must outlive this object.
  PrefixFollower(Client& client, std::string prefix) : client_(client), prefix_(std::move(prefix)) {}

  // Loads the keys at first and after a compaction, and otherwise waits for the next revision that changes them. One
  // attempt to load is made even after `until`.
  Status Advance(SteadyTime until, const std::stop_token& stop);
  const KeyMap& keys() const { return state_.keys; }
  // Null if there is no such key.
  const v1::KeyValue* Find(const std::string& key) const;

 private:
  Status Load(SteadyTime until, const std::stop_token& stop);

  Client& client_;
  const std::string prefix_;
  WatchedKeys state_;
  std::deque<v1::WatchEvent> unapplied_;
};

}  // namespace decree::rpc
