#include "rpc/server/http_ports.h"

#include <utility>

#include <glog/logging.h>

#include "rpc/limits/caller_address.h"

namespace decree::rpc {
namespace {

// An eighth of the files is for connections whose protocol is not known yet.
constexpr size_t kRouterShare = 8;

}  // namespace

HttpPorts::HttpPorts(EventLoop& loop, const ServerOptions& options, size_t files_max, Port& client,
                     const PortTls& client_tls)
    : loop_(loop),
      client_(client),
      address_(options.listen_http),
      client_tls_(client_tls),
      server_(files_max - files_max / kRouterShare),
      listener_(loop, rates_) {
  using Mode = HttpServer::Mode;
  const auto to_server = [this](Mode if_clear) {
    return [this, if_clear](const NewConnection& connection, bool is_tls) {
      server_.Adopt(connection.fd, connection.address, ClientOf(connection.address), is_tls ? Mode::kTls : if_clear);
    };
  };
  client.RouteByProtocol(
      {.has_tls = options.client_tls.has_tls(),
       .prefers_grpc = options.prefers_grpc,
       .waiting_max = files_max / kRouterShare,
       .to_http = to_server(options.client_tls.accepts_clear_text() ? Mode::kClearText : Mode::kRejectClearText)});
  listener_.RouteByProtocol({.serves_grpc = false, .to_http = to_server(Mode::kMonitoringOnly)});
  ReloadCertificates();
}

Status HttpPorts::Bind() {
  const Status bound = address_.empty() ? OkStatus() : listener_.Bind(address_);
  return bound.ok() ? bound : Status(bound.code(), StrCat("--listen-http: ", bound.message()));
}

void HttpPorts::Open(HttpHandler handler) {
  server_.Start(std::move(handler), &gateway_.emplace(loop_, client_.methods(), client_.InProcessChannel()));
  if (address_.empty()) return;
  listener_.Open({.on_too_often =
                      [](const std::string& client) {
                        LOG_EVERY_T(WARNING, 10)
                            << "rejected a client that connects too often at --listen-http: from=" << client;
                      },
                  .on_trouble =
                      [](const std::string& text) {
                        LOG_EVERY_T(WARNING, 10) << "cannot accept connections at --listen-http: " << text;
                      }});
}

void HttpPorts::ReloadCertificates() {
  if (certificates_ == client_tls_.contents()) return;
  certificates_ = client_tls_.contents();
  server_.SetCertificates(certificates_.cert, certificates_.key, certificates_.authorities);
}

void HttpPorts::Close() {
  listener_.Close();
  server_.Stop();
}

}  // namespace decree::rpc
