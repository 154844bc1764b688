#pragma once
// What the protocol adapters for watches, leases, locks and etcd's API are built on. All of it must outlive their
// calls.

#include "rpc/limits/response_pools.h"
#include "rpc/service/coordination.h"
#include "rpc/transport/methods.h"
#include "rpc/transport/stream.h"

namespace decree::rpc {

struct ApiParts {
  Scheduler& loop;
  Methods& methods;
  Admission& admission;
  ResponsePools& pools;
  StreamGroup& event_streams;    // on `pools.events`
  StreamGroup& renewal_streams;  // on `pools.ordinary`, so that slow watchers cannot expire leases
  KvService& kv;
  Coordination& coordination;
};

}  // namespace decree::rpc
