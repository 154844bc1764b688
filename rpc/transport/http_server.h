#pragma once
// An HTTP/1.1 server, on Boost.Beast, for sockets that a listener has accepted. It has a thread of its own, so
// that it responds while the event loop is busy.
//
// Headers, bodies, connections and every wait are bounded. At the connection limit, the client with the most
// connections loses the one that it has used least recently.
//
// Thread-safe, except for `Start` and `Stop`.

#include <cstddef>
#include <memory>
#include <string>

#include "rpc/transport/http.h"

namespace decree::rpc {

class HttpServer {
 public:
  enum class Mode {
    kClearText,
    kTls,
    kMonitoringOnly,   // clear text, without the `HttpApi`
    kRejectClearText,  // responds only that the port requires TLS
  };

  // The server holds at most `files_max` sockets.
  explicit HttpServer(size_t files_max);
  ~HttpServer();
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;

  // For connections from now on. The arguments are valid PEM text. With authorities, clients need a certificate.
  void SetCertificates(std::string cert, std::string key, std::string authorities);
  // `api` may be null, and must live until `Stop`.
  void Start(HttpHandler handler, HttpApi* api = nullptr);
  // Takes over a connected socket. `client` is the host that the connection counts against.
  void Adopt(int fd, std::string address, std::string client, Mode mode);
  // The handler is not called after this returns. Later responses are discarded, as long as this object exists.
  void Stop();

 private:
  class Session;
  struct State;

  const std::unique_ptr<State> state_;
};

}  // namespace decree::rpc
