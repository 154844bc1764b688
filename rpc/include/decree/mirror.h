#pragma once
// Keeps all keys with a prefix in memory, and follows their changes on a thread of its own. The contents always equal
// the cluster's at some revision. After a compaction or a restore has cut the history, the mirror reloads.
//
// Thread-safe. The client must outlive it.

#include <condition_variable>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

#include "decree/watcher.h"

namespace decree {

class Mirror {
 public:
  using Keys = std::map<std::string, v1::KeyValue>;

  // Returns once the keys are loaded.
  static Result<std::unique_ptr<Mirror>> Create(Client& client, std::string prefix, const CallOptions& options = {});

  std::optional<v1::KeyValue> Get(const std::string& key) const;
  Keys Snapshot() const;
  // The revision of the last change or reload.
  uint64_t revision() const;
  // Waits until `revision()` is at least this. Pass that of a write to read it, or `revision() + 1` for the next
  // change.
  bool WaitFor(uint64_t revision, std::chrono::nanoseconds timeout) const;
  // Why the mirror cannot follow the cluster at the moment; OK if it does. It keeps trying.
  CallStatus status() const;

 private:
  Mirror(Client& client, std::string prefix) : client_(client), prefix_(std::move(prefix)) {}

  absl::Status Load(CallOptions options);
  absl::Status Follow(const std::stop_token& stop);
  void Run(const std::stop_token& stop);

  Client& client_;
  const std::string prefix_;
  std::unique_ptr<Watcher> watcher_;  // null while a reload is due
  mutable std::mutex mutex_;
  mutable std::condition_variable changed_;
  Keys keys_;
  uint64_t revision_ = 0;
  CallStatus status_;
  std::jthread thread_;
};

}  // namespace decree
