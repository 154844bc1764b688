#pragma once
// Reads PEM files, and makes gRPC's credentials for the dialling side from them. Needs no OpenSSL, because it is part
// of the client library.

#include <memory>
#include <string>
#include <string_view>

#include "decree/tls_options.h"
#include "paxos/base/status.h"

namespace grpc {
class ChannelCredentials;
}  // namespace grpc

namespace decree::rpc {

// The interval at which gRPC rereads the files.
inline constexpr unsigned kTlsRefreshSeconds = 1;

enum class PemKind { kCertificate, kKey };

// The file's contents. kInvalidArgument, starting with `option`, unless it is a readable file with such a PEM block.
StatusOr<std::string> ReadPemFile(std::string_view option, const std::string& path, PemKind kind);

// kInvalidArgument, starting with the field's name, if a file is missing or unusable.
Status CheckTlsFiles(const TlsOptions& files);

// Null without a CA, which means clear text.
std::shared_ptr<grpc::ChannelCredentials> MakeChannelCredentials(const TlsOptions& files);

}  // namespace decree::rpc
