#pragma once
// Checks of PEM certificates with OpenSSL. Each error is a phrase for the operator, to which the caller adds the file.

#include <ctime>
#include <string>
#include <string_view>

#include "decree/tls_options.h"
#include "paxos/base/status.h"

struct x509_st;

namespace decree::rpc {

struct Validity {
  std::time_t expiry = 0;
  // From then on a renewal is overdue: for the last quarter of the lifetime, and at most 30 days.
  std::time_t renew_by = 0;

  // NOLINTNEXTLINE(modernize-use-nullptr): the generated code compares an ordering with 0.
  auto operator<=>(const Validity&) const = default;
};

struct CertificateHolder {
  std::string user;  // the last common name, as in etcd; empty if there is none
  std::time_t expiry = 0;
};

// The holder of a certificate that a handshake has verified. Null, or an empty text, names no user and never expires.
CertificateHolder HolderOf(const x509_st* certificate);
// The same for PEM, which is slow to parse.
CertificateHolder HolderOf(const std::string& certificate);

// The curve of the first certificate's key, if gRPC cannot use it with TLS 1.2; otherwise empty.
std::string CurveNeedingTls13(std::string_view chain);

// Checks that TLS can use the chain with the key now, and returns the earliest expiry in the chain.
StatusOr<Validity> CheckKeyPair(std::string_view chain, std::string_view key);

// The same for a client's files, if it has a certificate. The error starts with "cert: " and the file.
Status CheckClientKeyPair(const TlsOptions& files);

// Whether the first certificate allows server or client authentication.
bool IsForServers(std::string_view chain);
bool IsForClients(std::string_view chain);

// Checks that all CAs are well-formed and one has not expired, and returns the expiry that matters: the latest of those
// that signed `chain`, or else the latest of all.
StatusOr<Validity> CheckAuthorities(std::string_view authorities, std::string_view chain);

// Checks that a holder of `authorities` accepts the chain from a server and from a client, as peers must.
Status VerifyForPeers(std::string_view chain, std::string_view authorities);

// Whether the first certificate may identify a server, and has the host of `address` (HOST:PORT) among its subject
// alternative names.
bool IdentifiesServerAt(std::string_view chain, const std::string& address);

}  // namespace decree::rpc
