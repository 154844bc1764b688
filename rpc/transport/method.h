#pragma once
// The properties of one RPC method, as its port's method table holds them.

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <google/protobuf/descriptor.h>

#include "paxos/base/time.h"
#include "rpc/transport/request_bytes.h"

namespace decree::rpc {

class MethodMetrics;
class ServerCall;
struct Failure;

// The highest right that a call of the method can need. While authentication is on, kAdmin needs the role root, and
// the services check kRead and kWrite against the keys of each request.
enum class Access { kPublic, kRead, kWrite, kAdmin, kPeer };

constexpr const char* NameOf(Access access) {
  switch (access) {
    case Access::kPublic:
      return "public";
    case Access::kRead:
      return "read";
    case Access::kWrite:
      return "write";
    case Access::kAdmin:
      return "admin";
    case Access::kPeer:
      break;
  }
  return "peer";
}

struct Method {
  std::string path;  // in gRPC's form: /decree.v1.KV/Put
  Access access = Access::kAdmin;
  // Limits of one request message. The defaults suit a method without admission control, whose memory nothing counts.
  size_t request_bytes_max = 4096;
  int request_fields_max = kRequestFieldsMax;
  // Applies to a request whose caller sets no deadline.
  Duration default_timeout = Seconds(5);
  // A stream that is quiet for most of its life. After its first request it counts toward --streams-max instead of the
  // limit on calls, and is not reset for being idle.
  bool is_long_lived = false;
  // The method parses its messages by itself, so a front thread leaves them as bytes.
  bool takes_bytes = false;
  // See `CallerIdentity::never_retries`.
  bool clients_never_retry = false;
  // Converts each error to the method's protocol; null for Decree's own.
  Failure (*translate)(const Failure&) = nullptr;
  // Where the JSON gateway serves the method.
  std::vector<std::string> http_paths = {};
  // Set by `Methods::Add`.
  const google::protobuf::Descriptor* request_type = nullptr;
  const google::protobuf::Descriptor* response_type = nullptr;
  MethodMetrics* metrics = nullptr;
  const google::protobuf::Message* request_prototype = nullptr;
  std::function<void(std::unique_ptr<ServerCall>)> receive = nullptr;

  // "decree.v1.KV"
  std::string_view service() const { return label().substr(0, label().find('/')); }
  // The method's name in logs and metrics: "decree.v1.KV/Put".
  std::string_view label() const { return std::string_view(path).substr(1); }
};

}  // namespace decree::rpc
