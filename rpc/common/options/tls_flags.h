#pragma once
// The TLS options of the programs.

#include "decree/tls_options.h"
#include "paxos/base/status.h"
#include "rpc/common/options/layered_options.h"
#include "rpc/common/tls_settings.h"

namespace decree::rpc {

// Adds --cacert, --cert and --key, with which a program connects to a client port.
void AddClientTlsFlags(LayeredOptions& all, TlsOptions& files);

// Adds the options of a node's two ports.
void AddNodeTlsFlags(LayeredOptions& all, TlsSettings& client, TlsSettings& peer);
// Rejects incomplete sets of those options. Does not read the files.
Status CheckNodeTlsFlags(const TlsSettings& client, const TlsSettings& peer);

}  // namespace decree::rpc
