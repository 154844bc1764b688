#pragma once
// A client that holds a lease, attaches keys, competes for a lock, and writes under its fencing token. It often pauses
// beyond its TTL, and then continues as if it still held the lock.
//
// The oracle checks that no lease expires early. This class checks that only the first in the queue gets the lock,
// never from a replayed past, and that a guarded write succeeds only for the holder.

#include <cstdint>
#include <functional>
#include <optional>

#include "tests/sim/sim_client.h"
#include "tests/sim/sim_node.h"

namespace decree::sim {

class SimHolder {
 public:
  SimHolder(World& world, const Nodes& nodes, uint32_t id, Random random)
      : world_(world), nodes_(nodes), id_(id), random_(random) {}

  // Acts now and then, until `Stop`.
  void Step();
  void Stop() { is_stopped_ = true; }

 private:
  // Sends the request to a random node. `on_response` runs only if it succeeds.
  template <typename Response, typename Request>
  void Send(const Request& request, const std::function<void(const Response&)>& on_response);
  void AtRandomNode(const std::function<void(SimNode&)>& action);
  void Grant();
  void Renew();
  void AttachKey();
  void Acquire();
  void CheckConfirmed(const SimNode& node, const v1::AcquireResponse& held) const;
  void WriteGuarded();
  void Release();

  World& world_;
  const Nodes& nodes_;
  const uint32_t id_;
  Random random_;
  uint64_t lease_ = 0;
  std::optional<v1::Guard> guard_;
  bool is_stopped_ = false;
};

}  // namespace decree::sim
