#pragma once
// Reads from an etcd cluster: fails over between its endpoints, and logs in again when its token ends.
//
// Not thread-safe. Errors begin with "etcd: ".

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "decree/tls_options.h"
#include "etcd/rpc.pb.h"
#include "paxos/base/status.h"
#include "paxos/base/time.h"

namespace decree::rpc::cli {

struct EtcdOptions {
  std::vector<std::string> endpoints;  // HOST:PORT, or a URL
  TlsOptions tls;
  std::string user;
  std::string password;
  Duration timeout = Seconds(20);  // for each request, including retries
};

class EtcdSource {
 public:
  // kInvalidArgument, naming the option, if an endpoint or a TLS file is wrong. Does not connect.
  static StatusOr<std::unique_ptr<EtcdSource>> Create(const EtcdOptions& options);
  virtual ~EtcdSource() = default;

  // `method` is "KV/Range", for example. kFailedPrecondition if the response is from another cluster than the first
  // was.
  template <typename Response>
  StatusOr<Response> Call(const char* method, const google::protobuf::Message& request) {
    Response response;
    RETURN_IF_ERROR(Invoke(method, request, response));
    return response;
  }

  // Replaces the present watch.
  virtual Status Watch(const etcdserverpb::WatchCreateRequest& request) = 0;
  // Nothing after `wait`. After an error, call `Watch` again.
  virtual StatusOr<std::optional<etcdserverpb::WatchResponse>> NextEvents(Duration wait) = 0;
  virtual Status RequestProgress() = 0;

 private:
  virtual Status Invoke(const char* method, const google::protobuf::Message& request,
                        google::protobuf::Message& response) = 0;
};

}  // namespace decree::rpc::cli
