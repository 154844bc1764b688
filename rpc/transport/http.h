#pragma once
// What the code behind the HTTP server sees of a request, and what it returns.

#include <functional>
#include <memory>
#include <string>

namespace decree::rpc {

struct HttpResponse {
  unsigned status = 200;
  std::string body;
  const char* content_type = "text/plain; charset=utf-8";
};

// Sends the response. Call it once, from any thread.
using HttpRespond = std::function<void(HttpResponse)>;
// Serves a GET or HEAD of this path, which has no query. Runs on the server's thread and must not block.
using HttpHandler = std::function<void(const std::string& path, HttpRespond)>;

struct HttpRequest {
  std::string path;
  std::string body;
  std::string caller;  // its address, as gRPC would name it
  std::string user;    // the common name of its verified certificate
  std::string authorization;
  bool is_post = false;
  bool is_cross_site = false;  // A browser has sent it for some page.
  bool requires_leader = false;
  std::string read_mode;
};

// A part of a JSON response. The first part decides the status.
struct HttpPart {
  unsigned status = 200;
  std::string body;
  bool is_last = true;
};

// A request in progress. For the server's thread.
class HttpExchange {
 public:
  virtual ~HttpExchange() = default;
  // The previous part was sent, and the next may be delivered.
  virtual void Continue() = 0;
  virtual void Cancel() = 0;
};

// The paths that take a body and may stream their response. For the server's thread.
class HttpApi {
 public:
  // Call it from any thread. `render` runs on the server's thread, unless the client has gone.
  using Deliver = std::function<void(std::function<HttpPart()> render)>;

  virtual ~HttpApi() = default;
  virtual bool Serves(const std::string& path) const = 0;
  // Returns null if it has delivered the whole response already.
  virtual std::shared_ptr<HttpExchange> Begin(const HttpRequest& request, Deliver deliver) = 0;
};

}  // namespace decree::rpc
