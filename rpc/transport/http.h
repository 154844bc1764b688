#pragma once
// What the code behind the HTTP server sees of a request, and what it returns.

#include <functional>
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

}  // namespace decree::rpc
