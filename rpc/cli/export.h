#pragma once
// `decree export`: writes all keys, or those with a prefix, as of one revision, to a file that `decree import` reads.

#include <cstdint>
#include <string>

#include "decree/client.h"
#include "rpc/cli/commands.h"

namespace decree::rpc::cli {

struct ExportRequest {
  std::string file;  // "-" means standard output
  std::string prefix;
  uint64_t revision = 0;  // 0 means the newest
  ReadOptions read;
  bool is_resumed = false;  // goes on with what an interrupted export has left
};

// Writes FILE.part and renames it to FILE at the end. Continues an interrupted export, at its revision, only if it is
// asked to: who makes a backup every night wants today's.
int Export(Client& client, const Output& output, const ExportRequest& request);

}  // namespace decree::rpc::cli
