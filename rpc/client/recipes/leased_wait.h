#pragma once
// One wait of a recipe on behalf of a lease. The wait ends at its time limit, when it is cancelled, or when the lease
// is lost.
//
// For one thread at a time.

#include <functional>
#include <memory>
#include <stop_token>
#include <string>

#include "decree/lock.h"
#include "rpc/client/recipes/prefix_follower.h"

namespace decree::rpc {

class LeasedWait {
 public:
  // Decides from the keys and the caller's own one whether the wait is over.
  using Condition = std::function<StatusOr<bool>(const PrefixFollower& keys, const v1::KeyValue& own)>;

  // `lease` must outlive this object. Errors begin with `what`.
  LeasedWait(Lease& lease, const char* what, const CallOptions& options);

  // Attaches a new key to the lease. Returns null if the key exists.
  StatusOr<std::unique_ptr<Lock>> Create(const std::string& key, const std::string& value);
  // Creates the key, and follows `keys`, which must include it, until the condition holds. Deletes the key on failure.
  StatusOr<std::unique_ptr<Lock>> Enqueue(const std::string& key, const std::string& value, PrefixFollower& keys,
                                          const Condition& is_over);
  Status Advance(PrefixFollower& keys) { return Explain(keys.Advance(until_, stop())); }
  // The error for a write that attaches a key. If it may yet be executed, the lease is detached, so that the key cannot
  // block others for as long as the program runs.
  Status OnWriteFailed(const CallStatus& error);
  // Prefers the loss of the lease as the cause.
  Status Explain(const Status& status) const;

  SteadyTime until() const { return until_; }
  std::stop_token stop() const { return stop_.get_token(); }

 private:
  Status AwaitTurn(const Lock& own, PrefixFollower& keys, const Condition& is_over);

  Lease& lease_;
  const char* const what_;
  const SteadyTime until_;
  std::stop_source stop_;
  const std::stop_callback<std::function<void()>> on_cancel_;
  const std::stop_callback<std::function<void()>> on_loss_;
};

// kInvalidArgument if the name is empty.
Status CheckRecipeName(const char* what, const std::string& name);

}  // namespace decree::rpc
