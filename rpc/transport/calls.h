#pragma once
// Receives all calls to a port, counts them, and hands them to their methods. A call to an unknown method is told what
// the port is for.
//
// For the loop's thread.

#include <memory>
#include <string>
#include <utility>

#include <grpcpp/generic/async_generic_service.h>

#include "rpc/loop/event_loop.h"
#include "rpc/transport/callers.h"
#include "rpc/transport/methods.h"
#include "rpc/transport/server_call.h"

namespace decree::rpc {

class Calls {
 public:
  // `loop` and `callers` must outlive all calls. `purpose` says what the port is for. See `Port::Options` for
  // `unavailable`.
  Calls(EventLoop& loop, Callers& callers, std::string purpose, std::string unavailable)
      : loop_(loop), callers_(callers), purpose_(std::move(purpose)), unavailable_(std::move(unavailable)) {}

  // The service to register with gRPC's server.
  grpc::AsyncGenericService& service() { return service_; }
  Methods& methods() { return methods_; }
  // The number of calls that were rejected before their method was known.
  uint64_t rejected() const { return rejected_; }
  // Begins to receive calls.
  void Open();

 private:
  void Await() { ServerCall::Await(loop_, service_, receive_); }
  void OnArrived(std::unique_ptr<ServerCall> call);

  EventLoop& loop_;
  Callers& callers_;
  const std::string purpose_;
  const std::string unavailable_;
  const ServerCall::Receive receive_ = [this](std::unique_ptr<ServerCall> call) { OnArrived(std::move(call)); };
  grpc::AsyncGenericService service_;
  Methods methods_;
  uint64_t rejected_ = 0;
};

}  // namespace decree::rpc
