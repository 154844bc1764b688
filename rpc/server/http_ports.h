#pragma once
// Connects the HTTP server to the client port, whose TLS rules it follows, and to the optional port of --listen-http.
//
// Not thread-safe.

#include <cstddef>
#include <string>

#include <optional>

#include "rpc/api/http/json_gateway.h"
#include "rpc/server/server_options.h"
#include "rpc/transport/http_server.h"
#include "rpc/transport/listener.h"
#include "rpc/transport/port.h"
#include "rpc/transport/port_tls.h"

namespace decree::rpc {

class HttpPorts {
 public:
  // All references must outlive this object. `client` must not be open yet, and must stop listening before `Close`.
  HttpPorts(EventLoop& loop, const ServerOptions& options, size_t files_max, Port& client, const PortTls& client_tls);

  Status Bind();
  void Open(HttpHandler handler);
  // Takes over the client port's certificates if they have changed.
  void ReloadCertificates();
  void Close();

 private:
  EventLoop& loop_;
  Port& client_;
  const std::string address_;  // empty without --listen-http
  const PortTls& client_tls_;
  PortTls::Contents certificates_;  // that the server has
  std::optional<JsonGateway> gateway_;
  HttpServer server_;
  RateLimiter rates_{{}};
  Listener listener_;
};

}  // namespace decree::rpc
