#pragma once
// `decree lock` and `decree elect`, and what the recipes share with them. Each function returns the exit code.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "decree/lease.h"
#include "paxos/base/time.h"
#include "rpc/cli/child_process.h"
#include "rpc/cli/commands.h"

namespace decree::rpc::cli {

struct LockJob {
  std::string name;
  std::string value;
  std::string member;  // of a group
  uint32_t count = 0;  // a semaphore's permits, or a barrier's members
  Duration ttl = Seconds(15);
  Duration wait = Duration::zero();
  std::vector<std::string> command;  // If empty, the lock is held until a signal arrives.
};

// Something that is held for as long as its guard's key exists.
struct Holding {
  const char* what;
  v1::Guard guard;
  Variables variables = {};
  std::optional<std::string> input = {};  // for the command
};

// Runs `work` with a lease that ends after it, and with the options for the job's wait, which a signal cancels.
int WithOwnLease(Client& client, const Output& output, const LockJob& job,
                 const std::function<int(Lease&, const CallOptions&)>& work);
// Reports a wait that has timed out, failed or was interrupted.
int FailWait(const Output& output, const Status& status);
// Runs the job's command, and stops it if the holding is lost.
int Hold(const Output& output, const LockJob& job, Lease& lease, const Holding& holding);

int HoldLock(Client& client, const Output& output, const LockJob& job);
// A `count` of 0 means no limit.
int ObserveLock(Client& client, const Output& output, const std::string& name, uint64_t count);

}  // namespace decree::rpc::cli
