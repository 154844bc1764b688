#pragma once
// Accepts a port's calls on one `Front`, and hands them to the event loop.
//
// A front thread also reads a call's request without waiting for the loop, if the connection's recent requests were
// small. gRPC has buffered such a request anyway, and the call saves a round trip between the threads.
//
// For the front's thread, except where it says otherwise.

#include <array>
#include <cstddef>
#include <memory>
#include <string>

#include "rpc/transport/front.h"
#include "rpc/transport/methods.h"
#include "rpc/transport/server_call.h"

namespace decree::rpc {

class CallSource {
 public:
  // All references must outlive this object. `receive` runs on the loop.
  CallSource(Front& front, grpc::AsyncGenericService& service, const Methods& methods,
             const ServerCall::Receive& receive)
      : front_(front), service_(service), methods_(methods), receive_(receive) {}

  // For the loop. Accepts calls until the server shuts down, which counts as one pending operation of the loop.
  void Open();

  Front& front() { return front_; }
  void OnArrived(std::unique_ptr<GrpcCall> arrived);
  // An awaited call will not come.
  void OnShutdown();
  void NoteRequest(const std::string& caller, size_t bytes);

 private:
  // How many more requests of a connection may be read early. Each small request earns some, and a large one ends it,
  // so a burst of large ones never bypasses the budget by more than the small ones before it have earned.
  struct Credit {
    size_t caller_hash = 0;
    size_t reads = 0;
  };

  // Two connections may compete for an entry, and then take each other's credit away.
  Credit& CreditOf(const std::string& caller);

  Front& front_;
  grpc::AsyncGenericService& service_;
  const Methods& methods_;
  const ServerCall::Receive& receive_;
  int awaited_ = 0;
  std::array<Credit, 4096> credits_{};
};

}  // namespace decree::rpc
