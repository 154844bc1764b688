#pragma once
// A node's client port and peer port, with HTTP, their limits, their certificates and the memory guard that protects
// both.
//
// Not thread-safe.

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "paxos/core/replica.h"
#include "rpc/common/recent_problems.h"
#include "rpc/limits/response_pools.h"
#include "rpc/monitoring/node_snapshot.h"
#include "rpc/server/http_ports.h"
#include "rpc/server/server_options.h"
#include "rpc/service/admin/node_problem.h"
#include "rpc/transport/file_limit.h"
#include "rpc/transport/memory_guard.h"
#include "rpc/transport/port.h"
#include "rpc/transport/port_tls.h"

namespace decree::rpc {

class Ports {
 public:
  struct Tls {
    // An error names the option and the file.
    static StatusOr<Tls> Open(const ServerOptions& options);

    std::unique_ptr<PortTls> client;
    std::unique_ptr<PortTls> peer;
  };

  // `loop`, `options` and `tls` must outlive this object. `self` has the addresses, unless the options name others.
  Ports(EventLoop& loop, const ServerOptions& options, const Tls& tls, const FileShares& files,
        const paxos::Member& self);

  // Binds both addresses and starts gRPC's servers. An error names the cause and the remedy.
  Status Bind();
  // Begins to accept connections. Both references must outlive this object's timers and threads.
  void Open(const Clock& clock, const paxos::Replica& replica);
  // `handler` must work until `StopListening`.
  void ServeHttp(HttpHandler handler) { http_.Open(std::move(handler)); }
  // Stops accepting connections, and rejects everything that waits for buffer space.
  void StopListening();

  Port& client() { return client_; }
  Port& peer() { return peer_; }
  // The memory for responses that have not been written yet.
  ResponsePools& client_answers() { return client_answers_; }
  Budget& peer_answers() { return peer_answers_; }

  // The memory guard counts this as used, so that clients cannot take what the caches have yet to fill.
  void SetUnusedCacheBytes(size_t bytes) { unused_cache_bytes_ = bytes; }

  void FillStatus(v1::NodeStatusResponse& status);
  void FillSnapshot(NodeSnapshot& snapshot);
  void ReportProblems(NodeProblems& problems) const;

 private:
  MemoryGuard::Actions MemoryActions();
  void Check();
  // Set if the cluster knows this node under other addresses than those it listens at.
  std::optional<std::string> MoveProblem() const;

  EventLoop& loop_;
  const ServerOptions& options_;
  const Tls& tls_;
  const std::string peer_address_;  // that the peer certificate must name
  const paxos::Replica* replica_ = nullptr;
  ResponsePools client_answers_;
  Budget peer_answers_;
  Port client_;
  Port peer_;
  HttpPorts http_;
  Timer check_timer_;
  std::atomic<size_t> unused_cache_bytes_{0};
  mutable std::mutex memory_mutex_;
  RecentProblems memory_problems_;  // guarded by `memory_mutex_`
  MemoryGuard memory_;              // Last: its thread uses the above.
};

}  // namespace decree::rpc
