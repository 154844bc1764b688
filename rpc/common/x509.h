#pragma once
// Checks of PEM certificates with OpenSSL. Each error is a phrase for the operator, to which the caller adds the file.

#include <ctime>
#include <string>
#include <string_view>

#include "decree/tls_options.h"
#include "paxos/base/status.h"

namespace decree::rpc {

// Checks that TLS can use the chain with the key now, and returns the earliest expiry in the chain.
StatusOr<std::time_t> CheckKeyPair(std::string_view chain, std::string_view key);

// The same for a client's files, if it has a certificate. The error starts with "cert: " and the file.
Status CheckClientKeyPair(const TlsOptions& files);

// Whether the first certificate allows server authentication.
bool IsForServers(std::string_view chain);

// Checks that all CAs are well-formed and one has not expired, and returns the expiry that matters: the latest of those
// that signed `chain`, or else the latest of all.
StatusOr<std::time_t> CheckAuthorities(std::string_view authorities, std::string_view chain);

// Checks that a holder of `authorities` accepts the chain from a server and from a client, as peers must.
Status VerifyForPeers(std::string_view chain, std::string_view authorities);

// Whether the first certificate may identify a server, and has the host of `address` (HOST:PORT) among its subject
// alternative names.
bool IdentifiesServerAt(std::string_view chain, const std::string& address);

}  // namespace decree::rpc
