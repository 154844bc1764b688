#include "rpc/cli/watchdog.h"

#include <poll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <csignal>
#include <tuple>

#include "paxos/base/posix_clock.h"
#include "rpc/cli/descendants.h"

namespace decree::rpc::cli {
namespace {

void ReportNumber(int socket, int number) { send(socket, &number, sizeof(number), MSG_DONTWAIT | MSG_NOSIGNAL); }

void NameSurvivor(pid_t pid, std::string_view /*name*/) {
  constexpr std::string_view kText = "decree: cannot stop the command's process ";
  std::array<char, 64> line{};
  char* const end = std::to_chars(std::ranges::copy(kText, line.data()).out, &line.back(), pid).ptr;
  *end = '\n';
  std::ignore = write(STDERR_FILENO, line.data(), end + 1 - line.data());
}

}  // namespace

void RunWatchdog(int socket, const WatchedCommand& command, Time deadline) {
  if (setpgid(0, 0) != 0) _exit(1);
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  prctl(PR_SET_NAME, "lock-watchdog");  // so that it outlives `killall -9 decree`
  pid_t child = 0;
  ReportNumber(socket, posix_spawnp(&child, command.words[0], command.files, command.attributes, command.words,
                                    command.environment));
  ReportNumber(socket, child);
  close(command.output);
  sigset_t exits;
  sigemptyset(&exits);
  sigaddset(&exits, SIGCHLD);
  std::array<pollfd, 2> inputs{
      {{.fd = socket, .events = POLLIN}, {.fd = signalfd(-1, &exits, SFD_NONBLOCK), .events = POLLIN}}};
  for (Duration left = Duration::zero(); left >= Duration::zero(); left = deadline - PosixClock().Now()) {
    // The timeout of poll does not count the time for which the machine is suspended.
    poll(inputs.data(), inputs.size(), static_cast<int>(std::clamp<int64_t>(ToMilliseconds(left) + 1, 5, 100)));
    if (inputs[0].revents != 0 && read(socket, &deadline, sizeof(deadline)) <= 0) break;
    signalfd_siginfo ignored{};
    std::ignore = read(inputs[1].fd, &ignored, sizeof(ignored));
    int status = 0;
    for (pid_t changed = 0; (changed = waitpid(-1, &status, WNOHANG | WUNTRACED)) > 0;) {
      if (changed == child) ReportNumber(socket, status);
    }
  }
  KillDescendants(getpid());
  VisitDescendants(getpid(), NameSurvivor);
  ReportNumber(socket, SIGKILL);
  kill(0, SIGKILL);
  _exit(1);
}

}  // namespace decree::rpc::cli
