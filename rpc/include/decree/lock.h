#pragma once
// Fair locks and leader elections, with fencing tokens.
//
//   auto lock = decree::Lock::Acquire(lease, "migration");
//   if (!lock.ok()) ...
//   *put.mutable_header()->mutable_guard() = (*lock)->guard();
//
// A lock is held until it is released or its lease ends, so stop working when `Lease::lost` says so. A paused holder
// may not notice in time. Guard its writes, and pass the token to other systems.
//
// The lease identifies the holder: threads that compete for a lock need a lease each. A second request for the
// same name with the same lease fails with kFailedPrecondition. An election is a lock with a value.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "decree/lease.h"

namespace decree {

// For one thread at a time. The client must outlive it.
class Lock {
 public:
  // Waits in the queue, without a time limit unless `options` has one, and keeps its place if a node fails. After an
  // error it has left the queue; if even that fails, it detaches the lease, whose expiry then does so.
  static Result<std::unique_ptr<Lock>> Acquire(Lease& lease, const std::string& name, const std::string& value = "",
                                               const CallOptions& options = {});
  // Returns null if the lock is taken.
  static Result<std::unique_ptr<Lock>> TryAcquire(Lease& lease, const std::string& name, const std::string& value = "",
                                                  CallOptions options = {});
  // The read side of a read/write lock, whose write side is `Acquire`. Readers share the lock, and all wait in one
  // queue. Fails with kDeadlineExceeded after the time limit of `options`, which may be zero.
  static Result<std::unique_ptr<Lock>> AcquireShared(Lease& lease, const std::string& name,
                                                     const CallOptions& options = {});
  // Releases the lock, unless its lease is lost. If that fails, it detaches the lease, whose expiry then frees the
  // lock. Call `Release` to see errors.
  ~Lock();
  Lock(const Lock&) = delete;
  Lock& operator=(const Lock&) = delete;

  // Higher than that of every holder that was ahead in the queue.
  uint64_t token() const { return guard_.create_revision(); }
  // A write with this guard is rejected with REASON_GUARD once the lock is lost.
  const v1::Guard& guard() const { return guard_; }

  // Replaces the value that observers see.
  CallStatus Proclaim(std::string value, const CallOptions& options = {});
  // Fails with REASON_GUARD if the lock had been lost.
  CallStatus Release(const CallOptions& options = {});

 private:
  friend class rpc::LeasedWait;

  Lock(const Lease& lease, const v1::AcquireResponse& held, std::shared_ptr<void> claim);
  static Result<std::unique_ptr<Lock>> Request(Lease& lease, const std::string& name, const std::string& value,
                                               bool waits, const CallOptions& options);

  Client& client_;
  std::stop_source lost_;  // the lease's
  v1::Guard guard_;
  std::shared_ptr<void> claim_;  // null once released
};

// Follows the holder of a lock, or the leader of an election. For one thread at a time. The client must outlive it.
class LockObserver {
 public:
  LockObserver(Client& client, const std::string& name);
  ~LockObserver();

  // Returns the present holder at first, and then waits for each change; nothing while the lock is free. The holder's
  // `create_revision` is its token. There is no time limit unless `options` has one.
  Result<std::optional<v1::KeyValue>> Next(const CallOptions& options = {});
  // Why the observer has no node at the moment, as far as the last `Next` could tell; OK if it has one.
  CallStatus connection() const;

 private:
  const std::unique_ptr<rpc::ResumingStream> stream_;
  std::optional<uint64_t> reported_;  // the holder's `mod_revision`
};

}  // namespace decree
