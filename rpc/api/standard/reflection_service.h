#pragma once
// gRPC's reflection service, by which tools learn a node's methods, on our own event loop. The implementation that
// comes with gRPC uses a thread per call, bounds nothing, and lets its threads wait for everybody's sockets.

#include "rpc/loop/scheduler.h"
#include "rpc/transport/methods.h"
#include "rpc/transport/stream.h"

namespace decree::rpc {

class ReflectionService {
 public:
  // Describes the services of the port that has these methods. All references must outlive this object.
  ReflectionService(Scheduler& loop, Methods& methods, Budget& answers);

  // Ends the streams, so that their connections can be closed.
  void Close();

 private:
  class Session;

  Scheduler& loop_;
  const Methods& methods_;
  StreamGroup sessions_;
};

}  // namespace decree::rpc
