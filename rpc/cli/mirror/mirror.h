#pragma once
// `decree mirror`: copies an etcd cluster, and follows its changes until the cut-over.
//
// Every start, and every recovery, compares both sides and writes the difference. So there is no state to resume from.

#include <string>
#include <vector>

#include "decree/tls_options.h"
#include "rpc/cli/commands.h"

namespace decree::rpc::cli {

struct MirrorJob {
  std::vector<std::string> endpoints;
  TlsOptions tls;
  std::string user;
  std::string password;
  std::string prefix;
  bool verifies = false;
  bool finishes = false;
  bool discards_writes = false;
};

// Returns the exit code.
int RunMirror(Client& client, const Output& output, const MirrorJob& job);

}  // namespace decree::rpc::cli
