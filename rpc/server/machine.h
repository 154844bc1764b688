#pragma once
// The share of the machine that this process may use, and the defaults that follow from it.

#include <cstddef>
#include <cstdint>
#include <string>

namespace decree::rpc {

struct Machine {
  static constexpr int kOpenTablesMax = 50'000;  // LevelDB's own limit

  // Reads the CPU affinity, the physical memory and the file limit, and applies this process's cgroup limits.
  static Machine Read();

  // Lowers `cores` and `memory_bytes` to the limits of this process's cgroups and their ancestors, of version 1 or 2.
  // `root` goes before /proc and /sys. A file that is missing or malformed sets no limit.
  void ApplyCgroupLimits(const std::string& root);

  size_t FrontThreads() const;
  size_t KeyIndexBytes() const;
  size_t RecordCacheBytes() const;
  // Leaves files for this many client connections.
  size_t OpenTables(size_t connections) const;

  size_t cores = 1;
  uint64_t memory_bytes = 0;
  uint64_t files = 0;
};

// What an open table of LevelDB keeps in memory: its index and its Bloom filter.
inline constexpr size_t kOpenTableBytes = 32 << 10;

}  // namespace decree::rpc
