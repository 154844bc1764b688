#pragma once
// The responses of /livez, /readyz and /health: 200 or 503, with the cause in the body.

#include "rpc/monitoring/node_snapshot.h"
#include "rpc/transport/http.h"

namespace decree::rpc {

// Whether the event loop runs. It never depends on other nodes, because a restart would not help then.
HttpResponse ProbeLiveness(const NodeSnapshot& snapshot, Time now);
// Whether clients should be sent to this node. It stays ready with a full disk, since reads and deletes still work.
HttpResponse ProbeReadiness(const NodeSnapshot& snapshot, Time now);
// Whether the node is ready, can store writes and has no alarm. The JSON has the shape of etcd's.
HttpResponse ProbeHealth(const NodeSnapshot& snapshot, Time now);

// A short word for the status page: "ready", "catching_up", "no_quorum" and so on.
const char* ReadinessCode(const NodeSnapshot& snapshot, Time now);

}  // namespace decree::rpc
