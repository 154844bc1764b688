#pragma once
// `decree lock` and `decree elect`. Each function returns the exit code.

#include <cstdint>
#include <string>
#include <vector>

#include "paxos/base/time.h"
#include "rpc/cli/commands.h"

namespace decree::rpc::cli {

struct LockJob {
  std::string name;
  std::string value;
  Duration ttl = Seconds(15);
  Duration wait = Duration::zero();
  std::vector<std::string> command;  // If empty, the lock is held until a signal arrives.
};

int HoldLock(Client& client, const Output& output, const LockJob& job);
// A `count` of 0 means no limit.
int ObserveLock(Client& client, const Output& output, const std::string& name, uint64_t count);

}  // namespace decree::rpc::cli
