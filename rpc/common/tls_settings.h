#pragma once
// The TLS options of one port of a node.

#include <string>

#include "decree/tls_options.h"

namespace decree::rpc {

struct TlsSettings {
  // The port has TLS if there is a certificate. With a CA, callers need certificates from it.
  TlsOptions files;
  // The steps of a migration from clear text:
  //   allow     accept clear text and TLS, and dial peers in clear text
  //   prefer    accept both, and dial peers with TLS
  //   require   use only TLS; also meant by an empty mode, if there is a certificate
  std::string mode;

  bool has_tls() const { return !files.cert.empty(); }
  bool accepts_clear_text() const { return !has_tls() || mode == "allow" || mode == "prefer"; }
  bool dials_tls() const { return has_tls() && mode != "allow"; }
  // For the log.
  const char* Describe() const {
    if (accepts_clear_text()) return has_tls() ? "optional" : "off";
    return files.cacert.empty() ? "server-only" : "mutual";
  }
};

}  // namespace decree::rpc
