#include "rpc/cli/descendants.h"

#include <dirent.h>
#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <array>
#include <charconv>
#include <csignal>
#include <cstring>

namespace decree::rpc::cli {
namespace {

pid_t NumberAt(std::string_view text) {
  pid_t number = 0;
  std::from_chars(text.begin(), text.end(), number);
  return number;
}

// The line "PID (NAME) STATE PARENT ..." of a process. One that is gone has the parent 0.
class ProcessStat {
 public:
  ProcessStat(int proc, pid_t pid) {
    std::array<char, 32> path{};
    std::memcpy(std::to_chars(path.data(), &path[16], pid).ptr, "/stat", sizeof("/stat"));
    const int file = openat(proc, path.data(), O_RDONLY | O_CLOEXEC);
    if (file < 0) return;
    const ssize_t bytes = read(file, buffer_.data(), buffer_.size());
    close(file);
    const std::string_view line(buffer_.data(), bytes > 0 ? bytes : 0);
    const size_t end = line.rfind(") ");
    if (end == std::string_view::npos) return;
    name_ = line.substr(0, end).substr(line.find('(') + 1);
    fields_ = line.substr(end + 2);
  }
  ProcessStat(const ProcessStat&) = delete;
  ProcessStat& operator=(const ProcessStat&) = delete;

  std::string_view name() const { return name_; }
  pid_t parent() const { return Field(1); }
  // The other threads of a zombie may still run.
  bool has_exited() const { return fields_.empty() || (fields_.front() == 'Z' && Field(kThreadsField) <= 1); }

 private:
  static constexpr int kThreadsField = 17;

  int Field(int index) const {
    std::string_view rest = fields_;
    for (; index > 0; --index) rest.remove_prefix(rest.find(' ') + 1);
    return NumberAt(rest);
  }

  std::array<char, 512> buffer_{};
  std::string_view name_;
  std::string_view fields_;
};

bool DescendsFrom(int proc, pid_t pid, pid_t root) {
  constexpr int kStepsMax = 4096;
  pid_t ancestor = pid;
  for (int step = 0, restarts = 0; step < kStepsMax && restarts < 3; ++step) {
    ancestor = ProcessStat(proc, ancestor).parent();
    if (ancestor == root || ancestor == 1) break;
    if (ancestor != 0) continue;
    // An ancestor may have exited just now, and the process has another parent.
    ancestor = pid;
    ++restarts;
  }
  return pid != root && ancestor == root;
}

// Includes zombies. The first argument of `visit` is the open /proc.
void ScanDescendants(pid_t root, absl::FunctionRef<void(int, pid_t)> visit) {
  const int proc = open("/proc", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (proc < 0) return;
  alignas(dirent64) std::array<char, 32 << 10> entries{};
  for (ssize_t bytes = 0; (bytes = getdents64(proc, entries.data(), entries.size())) > 0;) {
    for (ssize_t at = 0; at < bytes;) {
      const auto& entry = *reinterpret_cast<const dirent64*>(&entries[at]);
      at += entry.d_reclen;
      const pid_t pid = NumberAt(entry.d_name);
      if (pid > 0 && DescendsFrom(proc, pid, root)) visit(proc, pid);
    }
  }
  close(proc);
}

// A script that keeps restarting itself escapes a scan, but not a signal to its group.
void KillOtherGroups(pid_t root) {
  ScanDescendants(root, [root](int proc, pid_t pid) {
    const pid_t group = getpgid(pid);
    if (group <= 1 || group == root || group == getpgrp()) return;
    if (getpgid(group) < 0 || DescendsFrom(proc, group, root)) kill(-group, SIGKILL);
  });
}

}  // namespace

void VisitDescendants(pid_t root, absl::FunctionRef<void(pid_t, std::string_view)> visit) {
  ScanDescendants(root, [visit](int proc, pid_t pid) {
    if (const ProcessStat stat(proc, pid); !stat.has_exited()) visit(pid, stat.name());
  });
}

int SignalDescendants(pid_t root, int signal) {
  int count = 0;
  VisitDescendants(root, [&](pid_t pid, std::string_view) { count += kill(pid, signal) == 0 ? 1 : 0; });
  return count;
}

void KillDescendants(pid_t root) {
  constexpr int kRoundsMax = 300;
  constexpr int kPauseMs = 10;
  for (int round = 0; round < kRoundsMax; ++round) {
    KillOtherGroups(root);
    if (SignalDescendants(root, SIGKILL) == 0 && round > 0) return;
    poll(nullptr, 0, kPauseMs);
  }
}

}  // namespace decree::rpc::cli
