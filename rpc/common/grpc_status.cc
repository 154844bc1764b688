#include "rpc/common/grpc_status.h"

#include <string_view>

namespace decree::rpc {
namespace {

constexpr std::string_view kNoAddressWorks = "failed to connect to all addresses";
constexpr std::string_view kNotConnected = "Failed to connect to remote host: ";

}  // namespace

std::string ReasonOf(const grpc::Status& status) {
  const std::string text = status.error_message();
  const size_t found = text.rfind(kNotConnected);
  return found == std::string::npos ? text : text.substr(found + kNotConnected.size());
}

std::string HandshakeAdvice(const grpc::Status& status, bool uses_tls, bool has_certificate) {
  const std::string text = status.error_message();
  if (!text.starts_with(kNoAddressWorks) || text.find(kNotConnected) != std::string::npos) return "";
  if (!uses_tls) return "; if that port requires TLS, set the options cacert and, if needed, cert and key";
  if (!has_certificate) {
    return "; the TLS handshake failed. If the node requires a client certificate, set the options cert and key. "
           "Otherwise check that the port uses TLS, that cacert is its CA, and that its certificate names this host";
  }
  return "; the TLS handshake failed. Check that the port uses TLS, that each side trusts the CA of the other, that "
         "no certificate has expired, and that the node's certificate names this host";
}

grpc::Status ToGrpc(const Status& status) {
  return grpc::Status(static_cast<grpc::StatusCode>(status.raw_code()), std::string(status.message()));
}

grpc::Status ToGrpc(const Failure& failure) { return {static_cast<grpc::StatusCode>(failure.code), failure.text}; }

std::optional<v1::ErrorDetail> ReadErrorDetail(const grpc::ClientContext& context) {
  const auto& trailer = context.GetServerTrailingMetadata();
  const auto found = trailer.find(kErrorDetailKey);
  v1::ErrorDetail detail;
  if (found == trailer.end() || !detail.ParseFromArray(found->second.data(), static_cast<int>(found->second.size()))) {
    return std::nullopt;
  }
  return detail;
}

}  // namespace decree::rpc
