#pragma once
// Reads PEM files, and makes gRPC's credentials for the dialling side from them. Needs no OpenSSL, because it is part
// of the client library.

#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>

#include "decree/tls_options.h"
#include "paxos/base/status.h"

namespace grpc {
class ChannelCredentials;
}  // namespace grpc

namespace decree::rpc {

enum class PemKind { kCertificate, kKey };

// The file's contents. kInvalidArgument, starting with `option`, unless it is a readable file with such a PEM block.
StatusOr<std::string> ReadPemFile(std::string_view option, const std::string& path, PemKind kind);

// kInvalidArgument, starting with the field's name, if a file is missing or unusable.
Status CheckTlsFiles(const TlsOptions& files);

// A client's credentials. Does not use gRPC's file watcher, which aborts the process if it finds a file empty, as
// during a copy. Thread-safe.
class ClientCredentials {
 public:
  explicit ClientCredentials(TlsOptions files) : files_(std::move(files)) {}

  // For a new channel, from the files as they are now, or as they were last readable. Null without a CA, which means
  // clear text.
  std::shared_ptr<grpc::ChannelCredentials> Read();

 private:
  const TlsOptions files_;
  std::mutex mutex_;
  std::shared_ptr<grpc::ChannelCredentials> last_;
};

}  // namespace decree::rpc
