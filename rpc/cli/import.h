#pragma once
// `decree import`: puts every line of a file, with many requests under way at a time.

#include <cstdint>
#include <istream>

#include "decree/client.h"
#include "rpc/cli/commands.h"

namespace decree::rpc::cli {

struct ImportRequest {
  std::string file;          // for messages; "-" means standard input
  uint64_t bytes_total = 0;  // of a file that can be read twice; otherwise 0
  uint64_t from_line = 1;
};

// Reads lines as import_reader.h does; a file is checked as a whole first. Stops at the first line that is wrong or
// whose put fails, or when interrupted, and prints the line from which to continue: all before it are stored.
int Import(Client& client, const Output& output, std::istream& in, const ImportRequest& request);

}  // namespace decree::rpc::cli
