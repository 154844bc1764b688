#pragma once
// Lets several gRPC servers share the loop's completion queue. gRPC makes a new queue for each server that it builds,
// and offers no way to pass an existing one.

#include <memory>

#include <grpcpp/completion_queue.h>
#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>

#include "rpc/loop/event_loop.h"

namespace decree::rpc {

// Builds and starts a server whose calls can be awaited on the loop's queue. Null if gRPC fails to.
std::unique_ptr<grpc::Server> BuildOn(EventLoop& loop, grpc::ServerBuilder& builder);

}  // namespace decree::rpc
