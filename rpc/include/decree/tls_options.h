#pragma once
// The PEM files with which a client connects over TLS. The client rereads them when it reconnects, so certificates can
// be renewed while it runs.

#include <string>

namespace decree {

struct TlsOptions {
  // The CAs that may have signed the nodes' certificates. Empty: the client connects in clear text. A node's
  // certificate must also name the host of its endpoint.
  std::string cacert{};
  // The client's certificate, followed by any intermediates, and its unencrypted key. Needed if the nodes have a
  // client CA.
  std::string cert{};
  std::string key{};

  // Reads DECREE_CACERT, DECREE_CERT and DECREE_KEY, which the `decree` command uses too.
  static TlsOptions FromEnvironment();
};

}  // namespace decree
