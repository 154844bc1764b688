#pragma once
// The process between `decree` and a command. It leads the command's process group, adopts its orphans, and kills all
// descendants at a deadline or when `decree` is gone. That works even if `decree` is killed or stopped.
//
// Over its socket it receives deadlines, as `Time` of `PosixClock`. It sends an `int` with the error number of the
// start, one with the command's pid, and then one with each wait status of the command.

#include <spawn.h>

#include "paxos/base/time.h"

namespace decree::rpc::cli {

struct WatchedCommand {
  char* const* words;
  char* const* environment;
  const posix_spawn_file_actions_t* files;
  const posix_spawnattr_t* attributes;
  int output;  // The watchdog closes its own copy, so that a reader sees the end.
};

// Call it in a forked child with all signals blocked. It does not allocate, because the parent has threads.
[[noreturn]] void RunWatchdog(int socket, const WatchedCommand& command, Time deadline);

}  // namespace decree::rpc::cli
