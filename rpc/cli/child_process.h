#pragma once
// Runs the commands of `decree lock`, `elect`, the recipes, `watch --exec` and `cas --with`.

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

// Runs a shell command with `input` on standard input, and returns its exit code. With `output`, it collects that many
// bytes at most of standard output there. A signal goes to the command first, and then ends this process.
StatusOr<int> RunShell(const std::string& command, const Variables& variables, const std::string& input,
                       std::string* output = nullptr, size_t output_bytes_max = 0);

// A command under a watchdog (watchdog.h). Its process group is killed when this object goes.
class GuardedProcess {
 public:
  GuardedProcess() = default;
  GuardedProcess(const GuardedProcess&) = delete;
  GuardedProcess& operator=(const GuardedProcess&) = delete;
  ~GuardedProcess();

  // kNotFound or kPermissionDenied if the program cannot be run.
  // Without `input` the command gets our standard input. `output` is a file descriptor.
  Status Start(std::vector<std::string> words, const Variables& variables, const std::optional<std::string>& input,
               Time deadline, int output = 1);
  // Deadlines are times of `PosixClock`.
  void SetDeadline(Time deadline);
  // Signals every descendant. None of them will then outlive the command by more than a few seconds.
  void Signal(int signal);
  // Passes on the signals that `CatchSignals` has caught, and waits a moment. Returns the exit code as a shell reports
  // it, once the command has ended, and after a signal its descendants too.
  std::optional<int> Poll();
  // Names the descendants that a signal could not stop; empty if there are none.
  const std::string& survivors() const { return survivors_; }
  // Lets the command's background processes run on.
  void Detach() { is_detached_ = true; }

 private:
  void OnStatus(int status);
  void GiveTerminalTo(pid_t group);

  pid_t command_ = 0;
  bool adopts_orphans_ = false;  // If the watchdog is killed, its descendants become ours.
  pid_t watchdog_ = 0;           // also the process group
  int socket_ = -1;
  std::optional<int> exit_code_;
  Time exited_at_;
  int last_signal_ = 0;
  Time signalled_at_;
  std::string survivors_;
  bool is_detached_ = false;
  bool has_terminal_ = false;
};

}  // namespace decree::rpc::cli
