#pragma once
// `decree import`: puts every key of a file, with many requests under way at a time.

#include <cstdint>
#include <string>

#include "decree/client.h"
#include "rpc/cli/commands.h"
#include "rpc/cli/formats/records.h"

namespace decree::rpc::cli {

struct ImportRequest {
  std::string file;  // "-" means standard input
  uint64_t from_line = 1;
  ImportOptions options;
};

// Reads the input as import_reader.h does; a file is checked as a whole first. Stops at the first line that is wrong or
// whose put fails, or when interrupted, and prints the line from which to continue: all before it are stored.
int Import(Client& client, const Output& output, const ImportRequest& request);

}  // namespace decree::rpc::cli
