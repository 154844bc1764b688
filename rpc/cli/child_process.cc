#include "rpc/cli/child_process.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <filesystem>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_join.h"
#include "paxos/base/posix_clock.h"
#include "rpc/cli/line_format.h"

namespace decree::rpc::cli {
namespace {

std::vector<char*> PointersTo(std::vector<std::string>& texts) {
  std::vector<char*> pointers(texts.size() + 1);
  std::transform(texts.begin(), texts.end(), pointers.begin(), [](std::string& text) { return text.data(); });
  return pointers;
}

// A `group` of 0 keeps ours.
StatusOr<pid_t> Spawn(std::vector<std::string> words, const Variables& variables, pid_t group, int input) {
  std::vector<std::string> environment;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string text(*entry);
    if (!variables.contains(text.substr(0, text.find('=')))) environment.push_back(text);
  }
  for (const auto& [name, value] : variables) environment.push_back(StrCat(name, "=", value));
  // If our parent ignores this signal, there would be no exit code to wait for.
  std::signal(SIGCHLD, SIG_DFL);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  posix_spawnattr_setpgroup(&attributes, group);
  posix_spawnattr_setflags(&attributes, group != 0 ? POSIX_SPAWN_SETPGROUP : 0);
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, input, STDIN_FILENO);
  pid_t child = 0;
  const int error = posix_spawnp(&child, words.front().c_str(), &actions, &attributes, PointersTo(words).data(),
                                 PointersTo(environment).data());
  posix_spawn_file_actions_destroy(&actions);
  posix_spawnattr_destroy(&attributes);
  if (error != 0) return absl::ErrnoToStatus(error, StrCat("cannot run ", Escape(words.front())));
  return child;
}

// Without `input` the child gets our standard input.
StatusOr<pid_t> SpawnWithInput(std::vector<std::string> words, const Variables& variables, pid_t group,
                               const std::optional<std::string>& input) {
  if (!input.has_value()) return Spawn(std::move(words), variables, group, STDIN_FILENO);
  const int file = memfd_create("value", MFD_CLOEXEC);
  const absl::Cleanup close_file = [file] { close(file); };
  if (file < 0 || pwrite(file, input->data(), input->size(), 0) != std::ssize(*input))
    return absl::ErrnoToStatus(errno, "cannot pass the value");
  return Spawn(std::move(words), variables, group, file);
}

int ExitCodeOf(int status) { return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status); }

int WaitForExit(pid_t child) {
  int status = 0;
  while (waitpid(child, &status, 0) < 0 && errno == EINTR) continue;
  return ExitCodeOf(status);
}

// Runs after a fork of a threaded process, so it makes only async-signal-safe calls.
[[noreturn]] void RunWatchdog(int socket, Time deadline) {
  sigset_t all;
  sigfillset(&all);
  sigprocmask(SIG_BLOCK, &all, nullptr);
  if (setpgid(0, 0) != 0) _exit(1);
  for (int64_t left_ms = 0; left_ms >= 0; left_ms = ToMilliseconds(deadline - PosixClock().Now())) {
    pollfd wait{.fd = socket, .events = POLLIN};
    if (poll(&wait, 1, static_cast<int>(std::min<int64_t>(left_ms + 1, 100))) > 0 &&
        read(socket, &deadline, sizeof(deadline)) <= 0)
      break;
  }
  kill(0, SIGKILL);
  _exit(1);
}

}  // namespace

Variables WithConnectionOf(const Client& client, Variables variables) {
  const ClientOptions& options = client.options();
  std::error_code ignored;  // An empty path stays empty.
  variables["DECREE_ENDPOINTS"] = absl::StrJoin(options.endpoints, ",");
  variables["DECREE_CACERT"] = std::filesystem::absolute(options.tls.cacert, ignored);
  variables["DECREE_CERT"] = std::filesystem::absolute(options.tls.cert, ignored);
  variables["DECREE_KEY"] = std::filesystem::absolute(options.tls.key, ignored);
  if (options.user.empty()) return variables;
  variables["DECREE_USER"] = options.user;
  variables["DECREE_PASSWORD"] = options.password;
  variables["DECREE_PASSWORD_FILE"] = "";
  return variables;
}

StatusOr<int> RunShell(const std::string& command, const Variables& variables, const std::string& input) {
  ASSIGN_OR_RETURN(const pid_t child, SpawnWithInput({"/bin/sh", "-c", command}, variables, 0, input));
  return WaitForExit(child);
}

Status GuardedProcess::Start(const std::vector<std::string>& words, const Variables& variables,
                             const std::optional<std::string>& input, Time deadline) {
  std::array<int, 2> ends{};
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return absl::ErrnoToStatus(errno, "cannot create a socket");
  socket_ = ends[0];
  const absl::Cleanup close_other = [&ends] { close(ends[1]); };
  watchdog_ = fork();
  if (watchdog_ < 0) return absl::ErrnoToStatus(errno, "cannot start the watchdog process");
  if (watchdog_ == 0) {
    close(socket_);
    RunWatchdog(ends[1], deadline);
  }
  setpgid(watchdog_, watchdog_);
  ASSIGN_OR_RETURN(command_, SpawnWithInput(words, variables, watchdog_, input));
  return OkStatus();
}

GuardedProcess::~GuardedProcess() {
  if (has_terminal_) GiveTerminalTo(getpgrp());
  Signal(SIGKILL);
  for (const pid_t child : {command_, watchdog_}) {
    if (child > 0) WaitForExit(child);
  }
  close(socket_);
}

void GuardedProcess::SetDeadline(Time deadline) const {
  send(socket_, &deadline, sizeof(deadline), MSG_DONTWAIT | MSG_NOSIGNAL);
}

void GuardedProcess::Signal(int signal) const {
  if (watchdog_ > 0) kill(-watchdog_, signal);
}

std::optional<int> GuardedProcess::Poll() {
  int status = 0;
  if (command_ == 0 || waitpid(command_, &status, WNOHANG | WUNTRACED) <= 0) return std::nullopt;
  if (!WIFSTOPPED(status)) {
    command_ = 0;
    return ExitCodeOf(status);
  }
  // The command wants the terminal, or was suspended there, where no shell could resume it.
  if (WSTOPSIG(status) != SIGSTOP) {
    GiveTerminalTo(watchdog_);
    Signal(SIGCONT);
  }
  return std::nullopt;
}

void GuardedProcess::GiveTerminalTo(pid_t group) {
  const int terminal = open("/dev/tty", O_RDWR | O_CLOEXEC);
  std::signal(SIGTTOU, SIG_IGN);
  if (has_terminal_ || tcgetpgrp(terminal) == getpgrp()) has_terminal_ = tcsetpgrp(terminal, group) == 0;
  close(terminal);
}

}  // namespace decree::rpc::cli
