#pragma once
// Matches each applied change once against all watches of this node, and wakes their sessions.
//
// Not thread-safe.

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "kv/state_machine.h"
#include "kv/watch/range_index.h"
#include "rpc/limits/fair_line.h"
#include "rpc/limits/shared_pool.h"
#include "rpc/service/kv/kv_service.h"
#include "rpc/service/watch/commit_probe.h"
#include "rpc/service/watch/watch_limits.h"
#include "rpc/service/watch/watch_session.h"

namespace decree::rpc {

class WatchService {
 public:
  // All references must outlive the service.
  WatchService(Scheduler& loop, paxos::Node& node, kv::StateMachine& machine, KvService& kv, Executor& scans,
               const WatchLimits& limits);

  // Why a session would be aborted now. One that `needs_quorum` does not stay at a node that has been cut off for
  // `grace`.
  std::optional<Failure> FindObstacle(bool needs_quorum, Duration grace = Duration::zero()) const;
  // `client` is the host that the watches count against. Close the session before `sink` is destroyed.
  std::shared_ptr<WatchSession> Open(std::string client, CallerIdentity identity, bool needs_quorum, WatchSink& sink);

  // Call it after each turn of the node.
  void AfterTurn();
  // Aborts all present and future sessions.
  void Close() {
    is_closed_ = true;
    AbortSessions();
  }

  size_t size() const { return count_; }

 private:
  friend class WatchSession;
  using Watch = WatchSession::Watch;

  bool HasUsableState() const;
  std::optional<Failure> CheckQuota(const std::string& client) const;
  void Register(Watch& watch);
  void Unregister(const Watch& watch);
  // Enqueues the watches that the changes since the last call concern.
  void Match();
  // Nothing if the watch must read the store.
  std::optional<kv::EventPage> ReadFromMemory(const Watch& watch);
  void OnProgressInterval();
  void AbortSessions();
  // After a change of users or roles, enqueues every watch, so that even a quiet one is checked again.
  void RecheckRights();

  Scheduler& loop_;
  kv::StateMachine& machine_;
  KvService& kv_;
  Executor& scans_;
  const WatchLimits limits_;
  CommitProbe probe_;
  std::map<uint64_t, std::shared_ptr<WatchSession>> sessions_;
  std::vector<std::shared_ptr<WatchSession>> due_;
  kv::RangeIndex<Watch*> index_;
  SharedPool quota_;
  std::map<std::string, SharedPool::Part> shares_;  // by client
  FairLine history_queue_{2};
  Timer progress_timer_;
  uint64_t matched_ = 0;  // the newest revision that `Match` has seen
  uint64_t last_number_ = 0;
  uint64_t auth_revision_ = 0;
  size_t count_ = 0;
  bool is_closed_ = false;
};

}  // namespace decree::rpc
