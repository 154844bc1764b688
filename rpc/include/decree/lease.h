#pragma once
// A lease that renews itself on a thread of its own. Its keys are deleted when the program ends or loses contact.
//
//   auto lease = decree::Lease::Grant(client, 10s);
//   if (lease.ok()) status = (*lease)->Put("services/web/1", "10.0.0.7:80").status();
//
// Thread-safe. The client must outlive it.

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <stop_token>
#include <string>
#include <thread>

#include "decree/client.h"

namespace decree {

namespace rpc {
class LeasedWait;
}

class Lease {
 public:
  static Result<std::unique_ptr<Lease>> Grant(Client& client, std::chrono::milliseconds ttl,
                                              const CallOptions& options = {});
  // Renews a lease that exists, and keeps renewing it.
  static Result<std::unique_ptr<Lease>> Adopt(Client& client, uint64_t id, const CallOptions& options = {});
  // Revokes the lease, unless it is lost or detached. Do not destroy it in a callback of `lost`.
  ~Lease();

  uint64_t id() const { return id_; }
  std::chrono::milliseconds ttl() const { return ttl_; }
  Client& client() const { return client_; }
  // Writes a key that is attached to this lease.
  Result<v1::PutResponse> Put(std::string key, std::string value, const CallOptions& options = {}) const;

  // Stop is requested when the lease has ended, or when renewals have failed and only a fifth of the TTL is left. Stop
  // the work that the lease protects then. A lost lease is not renewed again.
  std::stop_token lost() const { return lost_.get_token(); }
  // Why the lease is lost; OK until then.
  CallStatus status() const;
  // For at least this long the lease cannot expire. Suspending the machine counts as time.
  std::chrono::nanoseconds remaining() const;

  // Ends the lease now, and deletes its keys.
  CallStatus Revoke(const CallOptions& options = {});
  // Stops renewing, and leaves the lease to expire.
  void Detach();

 private:
  friend class Lock;
  friend class rpc::LeasedWait;

  Lease(Client& client, uint64_t id, std::chrono::milliseconds ttl, std::chrono::nanoseconds renewed_at);

  // Reserves a lock's name while the result lives. Returns null if it is reserved already.
  std::shared_ptr<void> Claim(const std::string& name);
  void KeepAlive();
  std::chrono::nanoseconds Age() const;
  void Lose(const absl::Status& why);

  Client& client_;
  const uint64_t id_;
  const std::chrono::milliseconds ttl_;
  std::stop_source lost_;
  mutable std::mutex mutex_;
  std::chrono::nanoseconds renewed_at_;  // when the last successful renewal was sent
  CallStatus status_;
  std::map<std::string, std::weak_ptr<void>> claims_;
  std::jthread thread_;
};

}  // namespace decree
