#pragma once
// `decree watch`.

#include <cstdint>
#include <string>

#include "rpc/cli/commands.h"

namespace decree::rpc::cli {

struct WatchJob {
  v1::CreateWatch watch;
  std::string command;  // If empty, events are printed.
  uint64_t count = UINT64_MAX;
};

// Flushes standard output. False once its reader is gone, so that `decree watch k | head -1` ends without another
// event.
bool HasReader();

// Returns the exit code.
int RunWatch(Client& client, const Output& output, const WatchJob& job);

}  // namespace decree::rpc::cli
