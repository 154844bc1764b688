#pragma once
// etcd's JSON gateway: serves each method of the table that has an HTTP path.
//
// A request becomes a gRPC call over an in-process channel, under its client's address, so all limits of the port
// apply. JSON is converted on the HTTP server's thread, and the call's events run in the event loop.

#include <atomic>
#include <map>
#include <memory>
#include <string>

#include <grpcpp/generic/generic_stub.h>

#include "rpc/loop/event_loop.h"
#include "rpc/transport/http.h"
#include "rpc/transport/methods.h"

namespace decree::rpc {

class JsonGateway final : public HttpApi {
 public:
  // `methods` must be complete. Both references must outlive the gateway, and the gateway its exchanges.
  JsonGateway(EventLoop& loop, const Methods& methods, std::shared_ptr<grpc::Channel> channel);

  bool Serves(const std::string& path) const override;
  std::shared_ptr<HttpExchange> Begin(const HttpRequest& request, Deliver deliver) override;

 private:
  class Exchange;
  struct Route {
    const Method* method = nullptr;
    bool is_streaming = false;
  };

  EventLoop& loop_;
  grpc::GenericStub stub_;
  std::map<std::string, Route> routes_;
  std::atomic<size_t> unconverted_bytes_ = 0;  // of the responses that wait for the HTTP server's thread
};

}  // namespace decree::rpc
