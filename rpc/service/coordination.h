#pragma once
// Watches, leases and locks, wired to a node's key-value service.
//
// Not thread-safe.

#include "rpc/service/lease/lease_service.h"
#include "rpc/service/lock/lock_service.h"
#include "rpc/service/watch/watch_service.h"

namespace decree::rpc {

struct Coordination {
  // All references must outlive this object. `scans` reads history, and the keys of leases.
  Coordination(Scheduler& loop, paxos::Node& node, kv::StateMachine& machine, KvService& kv, Executor& scans,
               const WatchLimits& limits)
      : watches(loop, node, machine, kv, scans, limits),
        leases(loop, node, machine, kv, scans),
        locks(loop, kv, watches, leases) {}

  // Call it after `KvService::AfterTurn`.
  void AfterTurn() {
    watches.AfterTurn();
    leases.AfterTurn();
    locks.AfterTurn();
  }

  WatchService watches;
  LeaseService leases;
  LockService locks;
};

}  // namespace decree::rpc
