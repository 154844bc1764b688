#pragma once
// Copies etcd's leases with their ids, and renews the copies on a thread of its own for as long as etcd has them.
//
// The methods are for one thread.

#include <cstdint>
#include <map>
#include <mutex>
#include <thread>
#include <vector>

#include "decree/client.h"
#include "paxos/base/time.h"
#include "rpc/cli/mirror/etcd_source.h"
#include "rpc/cli/mirror/target.h"

namespace decree::rpc::cli {

// The leases that have another TTL in Decree than in etcd, because etcd has granted their ids again.
StatusOr<std::vector<uint64_t>> FindOutdatedLeases(EtcdSource& etcd, Client& client);
StatusOr<bool> HasEndedInEtcd(EtcdSource& etcd, uint64_t lease);

class LeaseCopies {
 public:
  // All must outlive this object. `copies_all` includes the leases that have no mirrored key.
  LeaseCopies(EtcdSource& etcd, Client& client, MirrorTarget& target, bool copies_all);

  // Starts renewing the leases that the target has already.
  Status Adopt();
  Status Ensure(uint64_t lease);
  // Copies new leases, and revokes those that etcd has ended once their keys are deleted.
  Status Update();
  // Also deletes the keys of the copy.
  Status Revoke(uint64_t lease);
  // Clients may have renewed the originals at any time. kAborted if a copy has expired.
  Status RenewAll();
  size_t size() const;

 private:
  struct Copy {
    Duration ttl;
    std::chrono::steady_clock::time_point renew_at;
  };

  Status RevokeIfEnded(uint64_t lease);
  std::vector<uint64_t> TakeDue(bool takes_all);
  Status RenewEach(const std::vector<uint64_t>& leases, const std::stop_token& stop);
  void Renew(const std::stop_token& stop);

  EtcdSource& etcd_;
  Client& client_;
  MirrorTarget& target_;
  const bool copies_all_;
  mutable std::mutex mutex_;
  std::map<uint64_t, Copy> copies_;
  std::jthread renewer_;
};

}  // namespace decree::rpc::cli
