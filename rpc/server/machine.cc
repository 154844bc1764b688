#include "rpc/server/machine.h"

#include <sched.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <optional>
#include <vector>

#include "absl/strings/str_split.h"

#include "kv/keys/newest_records.h"
#include "kv/store/store.h"

namespace decree::rpc {
namespace {

constexpr uint64_t kMiB = 1 << 20;

// Nothing if the file does not begin with a positive number, which is how both versions say "unlimited".
std::optional<uint64_t> ReadLimit(const std::string& path) {
  int64_t limit = 0;
  std::ifstream(path) >> limit;
  return limit > 0 ? std::optional<uint64_t>(limit) : std::nullopt;
}

// Rounded down, because more busy threads than the quota allows would get the whole process throttled.
std::optional<uint64_t> ReadCores(const std::string& group) {
  int64_t quota_us = 0;
  int64_t period_us = 0;
  if (!(std::ifstream(group + "/cpu.max") >> quota_us >> period_us)) {
    std::ifstream(group + "/cpu.cfs_quota_us") >> quota_us;
    std::ifstream(group + "/cpu.cfs_period_us") >> period_us;
  }
  if (quota_us <= 0 || period_us <= 0) return std::nullopt;
  return std::max<int64_t>(quota_us / period_us, 1);
}

// The directories of this process's cgroups and of their ancestors. A container often has its own group mounted as the
// root, and then only that one exists.
std::vector<std::string> CgroupDirectories(const std::string& root) {
  std::vector<std::string> directories;
  std::ifstream groups(root + "/proc/self/cgroup");
  for (std::string line; std::getline(groups, line);) {
    const std::vector<std::string> fields = absl::StrSplit(line, absl::MaxSplits(':', 2));  // ID:CONTROLLERS:PATH
    if (fields.size() != 3 || !fields[2].starts_with('/')) continue;
    const std::string mount = root + "/sys/fs/cgroup/" + fields[1];
    for (std::string path = fields[2]; !path.empty(); path.erase(path.rfind('/'))) directories.push_back(mount + path);
    directories.push_back(mount);
  }
  return directories;
}

size_t ShareOf(uint64_t memory_bytes, uint64_t divisor, uint64_t least) {
  return std::clamp(memory_bytes / divisor / kMiB * kMiB, least, 4095 * kMiB);
}

}  // namespace

Machine Machine::Read() {
  cpu_set_t allowed;
  const bool has_affinity = sched_getaffinity(0, sizeof(allowed), &allowed) == 0;
  rlimit files{};
  getrlimit(RLIMIT_NOFILE, &files);
  Machine machine{
      .cores = static_cast<size_t>(has_affinity ? CPU_COUNT(&allowed) : std::max(sysconf(_SC_NPROCESSORS_ONLN), 1L)),
      .memory_bytes = static_cast<uint64_t>(std::max(sysconf(_SC_PHYS_PAGES), 0L) * sysconf(_SC_PAGESIZE)),
      .files = files.rlim_max};
  machine.ApplyCgroupLimits("");
  return machine;
}

void Machine::ApplyCgroupLimits(const std::string& root) {
  for (const std::string& group : CgroupDirectories(root)) {
    cores = std::min<uint64_t>(cores, ReadCores(group).value_or(cores));
    for (const char* const file : {"/memory.max", "/memory.high", "/memory.limit_in_bytes"})
      memory_bytes = std::min(memory_bytes, ReadLimit(group + file).value_or(memory_bytes));
  }
}

// The loop and the storage threads need two cores, and a single front thread would gain less than its wake-ups cost.
// Eight fill the loop.
size_t Machine::FrontThreads() const { return cores < 4 ? 0 : std::min<size_t>(cores - 2, 8); }

size_t Machine::KeyIndexBytes() const { return ShareOf(memory_bytes, 24, kv::MemoryOptions().key_index_bytes); }

size_t Machine::RecordCacheBytes() const { return ShareOf(memory_bytes, 32, kv::MemoryOptions().record_cache_bytes); }

size_t Machine::OpenTables(size_t connections) const {
  const uint64_t other_files = connections + 5000;  // HTTP, peers and the log
  const uint64_t fitting = std::min(memory_bytes / 64 / kOpenTableBytes, files - std::min(files, other_files));
  return std::clamp<uint64_t>(fitting, kv::StoreOptions().open_files_max, kOpenTablesMax);
}

}  // namespace decree::rpc
