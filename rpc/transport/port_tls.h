#pragma once
// The certificate, key and CAs of one port, kept up to date with the operator's files.
//
// gRPC's file watcher does not check that a certificate and a key belong together, and fails every handshake if they
// do not. This class therefore validates the files, and lets gRPC watch a copy of the last good set. The copy is in
// anonymous memory files, so the key is never written to a disk and a reload works when the disk is full.
//
// Not thread-safe.

#include <ctime>
#include <memory>
#include <string>
#include <vector>

#include "paxos/base/status.h"
#include "rpc/common/tls_settings.h"
#include "rpc/common/x509.h"

namespace grpc {
class ChannelCredentials;
class ServerCredentials;
}  // namespace grpc

namespace decree::rpc {

class PortTls {
 public:
  enum class Kind { kClient, kPeer };
  // The files as PEM text.
  struct Contents {
    std::string cert;
    std::string key;
    std::string authorities;

    bool operator==(const Contents&) const = default;
  };

  // Loads the files, if the settings name any. An error names the option and the file.
  static StatusOr<std::unique_ptr<PortTls>> Open(Kind kind, const TlsSettings& settings);
  // No server or channel may use the credentials any more.
  ~PortTls();
  PortTls(const PortTls&) = delete;
  PortTls& operator=(const PortTls&) = delete;

  // Null if the port has no TLS.
  const std::shared_ptr<grpc::ServerCredentials>& server_credentials() const { return server_credentials_; }
  // For dialling peers; null for clear text.
  const std::shared_ptr<grpc::ChannelCredentials>& channel_credentials() const { return channel_credentials_; }

  // The files in use, and when their certificates expire. Empty and 0 for files that the port does not have.
  const Contents& contents() const { return current_; }
  Validity cert_validity() const { return cert_validity_; }
  Validity authority_validity() const { return authority_validity_; }

  // Takes over changed files if they are good, and logs new problems. Open connections are not affected. `address` is
  // the one that a peer certificate must name.
  // If `stricter` uses the same certificate file, a new certificate is taken over only after that port has taken it.
  void Reload(const std::string& address, const PortTls* stricter = nullptr);
  // Rejected files, a wrong host, and expiry within 30 days, as of the last `Reload`.
  const std::vector<std::string>& problems() const { return problems_; }

 private:
  PortTls(Kind kind, TlsSettings settings);

  // "--client-cert", for example.
  std::string Option(const char* suffix) const;
  StatusOr<Contents> ReadFiles() const;
  // Reads and validates the files, and hands them to gRPC if they have changed.
  Status Load(const std::string& address, const PortTls* stricter);
  void MakeCredentials();

  const Kind kind_;
  const TlsSettings settings_;
  Contents current_;
  Validity cert_validity_;
  Validity authority_validity_;
  int identity_file_ = -1;  // the certificate and the key, so that they change together
  int authority_file_ = -1;
  std::shared_ptr<grpc::ServerCredentials> server_credentials_;
  std::shared_ptr<grpc::ChannelCredentials> channel_credentials_;
  std::vector<std::string> problems_;
};

}  // namespace decree::rpc
