#pragma once
// Follows the changes of a key or a range.
//
//   auto watcher = decree::Watcher::OfPrefix(client, "jobs/");
//   while (watcher.ok()) {
//     const auto events = (*watcher)->Next();
//     if (!events.ok()) break;
//     for (const decree::v1::WatchEvent& event : *events) ...
//   }
//
// Events arrive in revision order, each once. If its node fails, the watcher resumes at another one.
//
// For one thread at a time, and not for callbacks. The client must outlive it.

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "decree/client.h"

namespace decree {

class Watcher {
 public:
  // Without a `from_revision`, the watcher reports the writes that follow this call.
  static Result<std::unique_ptr<Watcher>> Create(Client& client, v1::CreateWatch watch,
                                                 const CallOptions& options = {});
  static Result<std::unique_ptr<Watcher>> OfKey(Client& client, std::string key, uint64_t from_revision = 0);
  static Result<std::unique_ptr<Watcher>> OfPrefix(Client& client, std::string prefix, uint64_t from_revision = 0);
  ~Watcher();

  // Waits for the events of one or more whole revisions, without a time limit unless `options` has one. With
  // `with_progress`, it also returns no events every few seconds while there are none.
  //
  // After kDeadlineExceeded or kCancelled, it may be called again. kOutOfRange means that the history is gone, through
  // a compaction or a restore: list the keys again.
  Result<std::vector<v1::WatchEvent>> Next(const CallOptions& options = {});

  // All events up to this revision have been returned.
  uint64_t revision() const { return revision_; }
  // Why the watcher has no node at the moment, as far as the last `Next` could tell; OK if it has one.
  CallStatus connection() const;

 private:
  Watcher(Client& client, v1::CreateWatch watch, const v1::ResponseHeader& current);

  const v1::CreateWatch watch_;
  const std::string token_;  // names the cluster
  uint64_t revision_;
  std::vector<v1::WatchEvent> fragments_;
  absl::Status end_;
  const std::unique_ptr<rpc::ResumingStream> stream_;
};

}  // namespace decree
