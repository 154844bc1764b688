#pragma once
// Runs the commands of `decree lock`, `elect` and `watch --exec`.

#include <sys/types.h>

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "decree/client.h"
#include "paxos/base/status.h"
#include "paxos/base/time.h"

namespace decree::rpc::cli {

using Variables = std::map<std::string, std::string>;

// Adds the variables that lead a nested `decree` to the same cluster.
Variables WithConnectionOf(const Client& client, Variables variables);

// Runs a shell command with `input` on standard input, and returns its exit code.
StatusOr<int> RunShell(const std::string& command, const Variables& variables, const std::string& input);

// A command in its own process group, which is killed at a deadline or when this object goes. A watchdog process does
// the killing, so that holds even if this process is killed or stopped.
class GuardedProcess {
 public:
  GuardedProcess() = default;
  GuardedProcess(const GuardedProcess&) = delete;
  GuardedProcess& operator=(const GuardedProcess&) = delete;
  ~GuardedProcess();

  // kNotFound or kPermissionDenied if the program cannot be run.
  // Without `input` the command gets our standard input.
  Status Start(const std::vector<std::string>& words, const Variables& variables,
               const std::optional<std::string>& input, Time deadline);
  // Deadlines are times of `PosixClock`.
  void SetDeadline(Time deadline) const;
  void Signal(int signal) const;
  // The exit code as a shell reports it, once the command has ended. Does not wait.
  std::optional<int> Poll();

 private:
  void GiveTerminalTo(pid_t group);

  pid_t watchdog_ = 0;  // also the process group
  pid_t command_ = 0;
  int socket_ = -1;
  bool has_terminal_ = false;
};

}  // namespace decree::rpc::cli
