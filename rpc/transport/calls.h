#pragma once
// Receives all calls to a port, counts them, and hands them to their methods. A call to an unknown method is told what
// the port is for.
//
// When calls arrive faster than the node serves them, they wait in a `CallQueue`. Health checks and other nodes' calls
// never wait. A call that has spent most of its time there is rejected unread, whether it reads or writes.
//
// For the loop's thread.

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <grpcpp/generic/async_generic_service.h>

#include "rpc/limits/call_queue.h"
#include "rpc/loop/event_loop.h"
#include "rpc/transport/call_source.h"
#include "rpc/transport/callers.h"
#include "rpc/transport/methods.h"
#include "rpc/transport/server_call.h"

namespace decree::rpc {

class Calls {
 public:
  // `loop` and `callers` must outlive all calls. `purpose` says what the port is for. See `Port::Options` for
  // `unavailable`.
  Calls(EventLoop& loop, Callers& callers, const CallQueue::Limits& queue, std::string purpose,
        std::string unavailable);

  // The service to register with gRPC's server.
  grpc::AsyncGenericService& service() { return service_; }
  // Add them before `Open`, because front threads read the table without a lock.
  Methods& methods() { return methods_; }
  // The number of calls that were rejected before their method had them.
  uint64_t rejected() const { return rejected_; }
  size_t waiting() const { return queue_.size(); }
  // Whether a call was recently rejected because it had waited for too long.
  bool IsOverloaded() const { return loop_.Now() < overloaded_until_; }
  // The front's queue must be registered with gRPC's server.
  void AddFront(std::unique_ptr<Front> front);
  // Begins to receive calls.
  void Open();

 private:
  void OnArrived(std::unique_ptr<ServerCall> call);
  // From `due` on, the call is rejected.
  void Start(std::unique_ptr<ServerCall> call, Time due);
  bool IsCongested() const;

  EventLoop& loop_;
  Callers& callers_;
  const std::string purpose_;
  const std::string unavailable_;
  const ServerCall::Receive receive_ = [this](std::unique_ptr<ServerCall> call) { OnArrived(std::move(call)); };
  grpc::AsyncGenericService service_;
  Methods methods_;
  uint64_t rejected_ = 0;
  Time overloaded_until_ = Time::min();
  std::vector<std::unique_ptr<CallSource>> sources_;
  std::vector<std::unique_ptr<Front>> fronts_;  // Their threads use all of the above.
  CallQueue queue_;                             // Its calls use the fronts.
};

}  // namespace decree::rpc
