#include "rpc/common/options/tls_flags.h"

#include <string>

#include "rpc/common/options/checks.h"

namespace decree::rpc {
namespace {

void AddFile(LayeredOptions& all, const char* name, std::string& path, const char* description) {
  all.Add(name, path, description)->type_name("FILE");
}

}  // namespace

void AddClientTlsFlags(LayeredOptions& all, TlsOptions& files) {
  AddFile(all, "cacert", files.cacert, "Connect to the cluster over TLS, and trust the CAs in this PEM file");
  AddFile(all, "cert", files.cert, "The client certificate, if the cluster requires one");
  AddFile(all, "key", files.key, "The private key of --cert");
}

void AddNodeTlsFlags(LayeredOptions& all, TlsSettings& client, TlsSettings& peer) {
  AddFile(all, "client-cert", client.files.cert,
          "Serve clients over TLS with this PEM certificate. All TLS files are reloaded when they change");
  AddFile(all, "client-key", client.files.key, "The private key of --client-cert");
  AddFile(all, "client-ca", client.files.cacert, "Require client certificates from the CAs in this PEM file");
  all.Add("client-tls", client.mode,
          "With --client-cert: allow also accepts clear text, during a migration; default: require")
      ->check(OneOf({"allow", "require"}));
  AddFile(all, "peer-cert", peer.files.cert,
          "Use mutual TLS between nodes with this PEM certificate, which must name this node's peer host");
  AddFile(all, "peer-key", peer.files.key, "The private key of --peer-cert");
  AddFile(all, "peer-ca", peer.files.cacert, "The CAs of the nodes' peer certificates");
  all.Add("peer-tls", peer.mode,
          "With --peer-cert, the step of a migration: allow accepts both and dials in clear text, prefer accepts both "
          "and dials with TLS, and require uses only TLS; default: require")
      ->check(OneOf({"allow", "prefer", "require"}));
}

Status CheckNodeTlsFlags(const TlsSettings& client, const TlsSettings& peer) {
  if (client.files.cert.empty() != client.files.key.empty()) {
    return absl::InvalidArgumentError("--client-cert and --client-key must be given together");
  }
  if (!client.has_tls() && (!client.files.cacert.empty() || !client.mode.empty())) {
    return absl::InvalidArgumentError("--client-ca and --client-tls need --client-cert and --client-key");
  }
  if (!peer.has_tls() && !peer.mode.empty()) {
    return absl::InvalidArgumentError("--peer-tls needs --peer-cert, --peer-key and --peer-ca");
  }
  if (peer.files.cert.empty() != peer.files.key.empty() || peer.files.cert.empty() != peer.files.cacert.empty()) {
    return absl::InvalidArgumentError("--peer-cert, --peer-key and --peer-ca must be given together");
  }
  return OkStatus();
}

}  // namespace decree::rpc
