#pragma once
// Tells gRPC from HTTP by the first bytes of a connection. OpenSSL parses a TLS ClientHello.

#include <string_view>

namespace decree::rpc {

enum class Protocol {
  kUnknown,    // more bytes are needed
  kGrpc,       // the HTTP/2 preface
  kHttp,       // any other clear text
  kTlsOnlyH2,  // ALPN offers h2 but not http/1.1, as gRPC's clients do
  kTlsBoth,    // ALPN offers both, as browsers, curl and some proxies do
  kTlsOther,   // ALPN does not offer h2, or the ClientHello is malformed
};

// Thread-safe.
Protocol DetectProtocol(std::string_view first_bytes);

}  // namespace decree::rpc
