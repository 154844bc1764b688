#include "rpc/cli/child_process.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <filesystem>
#include <iostream>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_join.h"
#include "paxos/base/posix_clock.h"
#include "rpc/cli/descendants.h"
#include "rpc/cli/interruption.h"
#include "rpc/cli/line_format.h"
#include "rpc/cli/watchdog.h"

namespace decree::rpc::cli {
namespace {

constexpr int kPollMs = 20;
constexpr int kWatchdogKilled = -1;
// How long descendants may clean up after a signal, once the command itself has exited.
constexpr Duration kCleanUpMax = Seconds(10);
// timeout(1) sends each signal twice, and the second would interrupt the clean-up.
constexpr Duration kSameSignalWithin = Milliseconds(100);

std::vector<char*> PointersTo(std::vector<std::string>& texts) {
  std::vector<char*> pointers(texts.size() + 1);
  std::transform(texts.begin(), texts.end(), pointers.begin(), [](std::string& text) { return text.data(); });
  return pointers;
}

std::vector<std::string> EnvironmentWith(const Variables& variables) {
  std::vector<std::string> environment;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string text(*entry);
    if (!variables.contains(text.substr(0, text.find('=')))) environment.push_back(text);
  }
  for (const auto& [name, value] : variables) environment.push_back(StrCat(name, "=", value));
  return environment;
}

// If the watchdog was killed, returns `otherwise`.
int ReceiveNumber(int socket, int otherwise) {
  int number = otherwise;
  while (read(socket, &number, sizeof(number)) < 0 && errno == EINTR) continue;
  return number;
}

// Appends what the pipe holds. Returns false if that fills `text`.
bool DrainPipe(int pipe, std::string& text, size_t bytes_max) {
  std::array<char, 64 << 10> piece{};
  for (ssize_t bytes = 0; text.size() < bytes_max && (bytes = read(pipe, piece.data(), piece.size())) > 0;) {
    text.append(piece.data(), std::min<size_t>(bytes, bytes_max - text.size()));
  }
  return text.size() < bytes_max;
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

StatusOr<int> RunShell(const std::string& command, const Variables& variables, const std::string& input,
                       std::string* output, size_t output_bytes_max) {
  std::array<int, 2> pipe{};
  if (pipe2(pipe.data(), O_CLOEXEC) != 0) return absl::ErrnoToStatus(errno, "cannot create a pipe");
  fcntl(pipe[0], F_SETFL, O_NONBLOCK);
  CatchSignals();
  const absl::Cleanup finish = [&pipe] {
    close(pipe[0]);
    RestoreSignals();
    if (InterruptedBy() != 0) ExitBySignal(InterruptedBy());
  };
  GuardedProcess process;
  const Status started = process.Start({"/bin/sh", "-c", command}, variables, input, kTimeNever,
                                       output != nullptr ? pipe[1] : STDOUT_FILENO);
  close(pipe[1]);
  RETURN_IF_ERROR(started);
  std::optional<int> code;
  bool has_deadline = false;
  // A background process of the command may still be writing.
  for (bool has_output = false; !code.has_value() || (has_output && process.survivors().empty());) {
    code = process.Poll();
    if (InterruptedBy() != 0 && !std::exchange(has_deadline, true))
      process.SetDeadline(PosixClock().Now() + kCleanUpMax);
    if (output == nullptr) continue;
    pollfd readable{.fd = pipe[0], .events = POLLIN};
    poll(&readable, 1, kPollMs);
    has_output = (readable.revents & POLLHUP) == 0;
    if (!DrainPipe(pipe[0], *output, output_bytes_max)) process.Signal(SIGKILL);
  }
  if (!process.survivors().empty()) std::cerr << "decree: " << process.survivors() << '\n';
  process.Detach();
  return *code;
}

Status GuardedProcess::Start(std::vector<std::string> words, const Variables& variables,
                             const std::optional<std::string>& input, Time deadline, int output) {
  std::array<int, 2> ends{};
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return absl::ErrnoToStatus(errno, "cannot create a socket");
  socket_ = ends[0];
  const int value = input.has_value() ? memfd_create("value", MFD_CLOEXEC) : -1;
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  absl::Cleanup release = [&] {
    posix_spawn_file_actions_destroy(&files);
    posix_spawnattr_destroy(&attributes);
    close(value);
    close(ends[1]);
  };
  if (input.has_value() && pwrite(value, input->data(), input->size(), 0) != std::ssize(*input))
    return absl::ErrnoToStatus(errno, "cannot pass the value");
  if (input.has_value()) posix_spawn_file_actions_adddup2(&files, value, STDIN_FILENO);
  if (output != STDOUT_FILENO) posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO);
  std::vector<std::string> environment = EnvironmentWith(variables);
  const std::vector<char*> word_list = PointersTo(words);
  const std::vector<char*> environment_list = PointersTo(environment);
  // If our parent ignores this signal, there would be no exit code to wait for.
  std::signal(SIGCHLD, SIG_DFL);
  sigset_t all;
  sigset_t usual;
  sigfillset(&all);
  pthread_sigmask(SIG_BLOCK, &all, &usual);
  posix_spawnattr_setsigmask(&attributes, &usual);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);
  // Children that this process has inherited could not be told from the command's orphans.
  siginfo_t ignored{};
  adopts_orphans_ =
      waitid(P_ALL, 0, &ignored, WEXITED | WNOHANG | WNOWAIT) != 0 && prctl(PR_SET_CHILD_SUBREAPER, 1) == 0;
  watchdog_ = fork();
  if (watchdog_ == 0) {
    close(socket_);
    RunWatchdog(ends[1], {word_list.data(), environment_list.data(), &files, &attributes, output}, deadline);
  }
  pthread_sigmask(SIG_SETMASK, &usual, nullptr);
  if (watchdog_ < 0) return absl::ErrnoToStatus(errno, "cannot start the watchdog process");
  std::move(release).Invoke();
  const int error = ReceiveNumber(socket_, 0);
  command_ = ReceiveNumber(socket_, 0);
  return absl::ErrnoToStatus(error, StrCat("cannot run ", Escape(words.front())));
}

GuardedProcess::~GuardedProcess() {
  if (has_terminal_) GiveTerminalTo(getpgrp());
  prctl(PR_SET_CHILD_SUBREAPER, 0);
  if (watchdog_ > 0) {
    kill(is_detached_ ? watchdog_ : -watchdog_, SIGKILL);
    while (waitpid(watchdog_, nullptr, 0) < 0 && errno == EINTR) continue;
  }
  close(socket_);
}

void GuardedProcess::SetDeadline(Time deadline) {
  // A command that runs as another user cannot be killed, and is not waited for.
  if (deadline <= PosixClock().Now() && last_signal_ != 0 && !exit_code_.has_value()) OnStatus(SIGKILL);
  send(socket_, &deadline, sizeof(deadline), MSG_DONTWAIT | MSG_NOSIGNAL);
}

void GuardedProcess::Signal(int signal) {
  if (signal == SIGUSR1 || signal == SIGUSR2) {
    // These mean something only to the command itself, and do not ask it to stop.
    if (command_ > 0 && !exit_code_.has_value()) kill(command_, signal);
    return;
  }
  const Time now = PosixClock().Now();
  if (std::exchange(last_signal_, signal) == signal && now - signalled_at_ < kSameSignalWithin) return;
  signalled_at_ = now;
  // Listed first, so that the processes which a clean-up starts are spared.
  std::vector<pid_t> outside_group;
  VisitDescendants(watchdog_, [&](pid_t pid, std::string_view) {
    if (getpgid(pid) != watchdog_) outside_group.push_back(pid);
  });
  // A shell whose child ends first would run its next line.
  if (command_ > 0 && std::erase(outside_group, command_) > 0) kill(command_, signal);
  kill(-watchdog_, signal);
  for (const pid_t pid : outside_group) kill(pid, signal);
}

std::optional<int> GuardedProcess::Poll() {
  while (const int signal = TakeSignal()) Signal(signal);
  if (!exit_code_.has_value() || last_signal_ != 0) {
    pollfd status{.fd = exit_code_.has_value() ? -1 : socket_, .events = POLLIN};
    if (poll(&status, 1, kPollMs) > 0) OnStatus(ReceiveNumber(socket_, kWatchdogKilled));
  }
  if (!exit_code_.has_value() || last_signal_ == 0) return exit_code_;
  if (PosixClock().Now() < exited_at_ + kCleanUpMax && SignalDescendants(watchdog_, 0) > 0) return std::nullopt;
  KillDescendants(watchdog_);
  survivors_.clear();
  VisitDescendants(watchdog_, [this](pid_t pid, std::string_view name) {
    survivors_ += StrCat(survivors_.empty() ? "these processes of the command could not be stopped: " : ", ", pid, " (",
                         Escape(name), ")");
  });
  return exit_code_;
}

void GuardedProcess::OnStatus(int status) {
  if (status == kWatchdogKilled) {
    kill(-watchdog_, SIGKILL);
    if (adopts_orphans_) KillDescendants(getpid());
    status = SIGKILL;
  }
  if (!WIFSTOPPED(status)) {
    exit_code_ = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
    exited_at_ = PosixClock().Now();
    // Ctrl-C reaches only the command once that has the terminal.
    if (has_terminal_ && last_signal_ == 0 && exit_code_ == 128 + SIGINT) Signal(SIGINT);
    if (exit_code_ == 128 + SIGUSR1 || exit_code_ == 128 + SIGUSR2) Signal(SIGTERM);
  } else if (WSTOPSIG(status) != SIGSTOP) {
    // The command wants the terminal, or was suspended there, where no shell could resume it.
    GiveTerminalTo(watchdog_);
    kill(-watchdog_, SIGCONT);
  }
}

void GuardedProcess::GiveTerminalTo(pid_t group) {
  const int terminal = open("/dev/tty", O_RDWR | O_CLOEXEC);
  const auto usual = std::signal(SIGTTOU, SIG_IGN);
  if (has_terminal_ || tcgetpgrp(terminal) == getpgrp()) has_terminal_ = tcsetpgrp(terminal, group) == 0;
  // Until the terminal is back, this process writes to it from the background. Later commands must not inherit that.
  if (!has_terminal_ || group != watchdog_) std::signal(SIGTTOU, has_terminal_ ? SIG_DFL : usual);
  close(terminal);
}

}  // namespace decree::rpc::cli
