#pragma once
// An address at which a node is called: gRPC's server and the connections to it. Clients and other nodes have a port
// each, so that neither can use up what the other needs.
//
// For the loop's thread.

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>

#include "paxos/base/status.h"
#include "rpc/common/recent_problems.h"
#include "rpc/limits/rate_limiter.h"
#include "rpc/loop/event_loop.h"
#include "rpc/transport/callers.h"
#include "rpc/transport/calls.h"
#include "rpc/transport/connections.h"
#include "rpc/transport/listener.h"
#include "rpc/transport/methods.h"

namespace decree::rpc {

class Port {
 public:
  struct Options {
    std::string address;  // HOST:PORT
    // What the port is for, and where to find the rest. Clients that call an unknown method are told so.
    std::string purpose;
    Connections::Limits connections;
    RateLimiter::Limits rates;
    Callers::Limits calls;
    // The number of concurrent calls that a connection is told it may have.
    int calls_told = 1024;
    // The size of the largest message that is accepted, in bytes.
    size_t message_bytes_max = 0;
    // How many bytes gRPC may use for calls and connections before it cancels some; 0 means no limit.
    size_t memory_max = 0;
    // Null if the port has no TLS.
    std::shared_ptr<grpc::ServerCredentials> tls = nullptr;
    bool accepts_clear_text = true;
    // If set, calls of unknown methods fail with this text, and are sent to another node.
    std::string unavailable = {};
    CallQueue::Limits queue = {};
    // With 0 the loop does gRPC's work itself.
    size_t front_threads = 0;
  };

  // `answers` provides room for the answers to unary calls. It must outlive all calls, and so must this object.
  Port(EventLoop& loop, Budget& answers, Options options);
  // The port must be closed, or never have been opened, and all calls must have ended.
  ~Port();

  // Binds the address. Errors say what is wrong.
  Status Bind();
  // Starts gRPC's server.
  Status Serve();
  // The methods that this port serves. Add them before `Open`.
  Methods& methods() { return calls_.methods(); }
  // Shares the port with an HTTP server. Call it before `Open`.
  void RouteByProtocol(ProtocolRouter::Options options) { listener_.RouteByProtocol(std::move(options)); }
  // A channel to this port's methods that needs no socket. Call it after `Serve`.
  std::shared_ptr<grpc::Channel> InProcessChannel();
  // Begins to accept connections.
  void Open();
  // Stops accepting connections. The open ones are served on.
  void StopAccepting();
  // Stops accepting connections, and refuses requests that wait to be read.
  void StopListening();
  // Sends GOAWAY, rejects new calls, and waits for the open ones. Call it from another thread than the loop's. The
  // deadline, at which they are cut off, is not of the wall clock, which somebody may set back meanwhile.
  void Shutdown(gpr_timespec deadline = gpr_now(GPR_CLOCK_MONOTONIC)) {
    if (server_ != nullptr) server_->Shutdown(deadline);
  }
  // Whether other machines can connect without TLS.
  bool IsExposed() const { return options_.accepts_clear_text && !listener_.IsLoopback(); }
  bool is_serving() const { return server_ != nullptr; }
  const std::string& address() const { return options_.address; }
  // The port's number, chosen by the system if the address has port 0.
  uint16_t number() const { return listener_.port(); }

  // For the memory guard, on any thread. The clients of the busiest connections are charged as for a flood.
  void ResetBusiest();
  void ResetAll() { connections_.Reset(Connections::Which::kAll, loop_.Now()); }

  struct Usage {
    size_t connections = 0;
    size_t connections_max = 0;
    size_t calls = 0;
    size_t calls_max = 0;
    size_t streams = 0;
    size_t streams_max = 0;
    size_t calls_waiting = 0;  // not among `calls`
  };
  // The numbers of connections and calls, and their limits.
  Usage CountUsage();
  uint64_t rejected_calls() const { return calls_.rejected(); }
  bool IsOverloaded() const { return calls_.IsOverloaded(); }
  // The port's current problems, for the operator.
  std::vector<std::string> Problems() const { return problems_.Recent(loop_.Now()); }

 private:
  using Acceptor = grpc::experimental::ExternalConnectionAcceptor;

  void OnCaller(const Listener::Caller& caller);
  // By the connection's first byte. Null if it is clear text, and the port does not accept that.
  Acceptor* ChooseAcceptor(int fd) const;
  void NoteFull(bool is_refused);
  void Note(const std::string& problem);

  EventLoop& loop_;
  const Options options_;
  RateLimiter rates_;
  Listener listener_;
  Connections connections_;
  Budget requests_;  // room for those being read or waiting to be admitted
  Callers callers_;
  Calls calls_;
  RecentProblems problems_;
  std::unique_ptr<Acceptor> clear_text_acceptor_;
  std::unique_ptr<Acceptor> tls_acceptor_;
  std::unique_ptr<grpc::ServerCompletionQueue> own_queue_;
  std::unique_ptr<grpc::Server> server_;
  bool is_open_ = false;
};

}  // namespace decree::rpc
