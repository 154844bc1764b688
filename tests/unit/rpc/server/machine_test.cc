#include "rpc/server/machine.h"

#include <unistd.h>

#include <filesystem>
#include <fstream>

#include <gtest/gtest.h>

namespace decree::rpc {
namespace {

constexpr uint64_t kMiB = 1 << 20;
constexpr uint64_t kGiB = 1 << 30;

class MachineTest : public testing::Test {
 protected:
  ~MachineTest() override { std::filesystem::remove_all(root_); }

  void Write(const std::string& path, const std::string& text) {
    std::filesystem::create_directories(std::filesystem::path(root_ + path).parent_path());
    std::ofstream(root_ + path) << text;
  }
  Machine Limited() const {
    Machine machine{.cores = 64, .memory_bytes = 256 * kGiB};
    machine.ApplyCgroupLimits(root_);
    return machine;
  }

  const std::string root_ = testing::TempDir() + "decree-machine-" + std::to_string(getpid());
};

TEST_F(MachineTest, TakesTheLowestLimitsOfAVersion2GroupAndItsAncestors) {
  Write("/proc/self/cgroup", "0::/pods/one\n");
  Write("/sys/fs/cgroup/pods/one/cpu.max", "max 100000\n");
  Write("/sys/fs/cgroup/pods/one/memory.max", "2147483648\n");
  Write("/sys/fs/cgroup/pods/cpu.max", "650000 100000\n");
  Write("/sys/fs/cgroup/pods/memory.max", "max\n");
  EXPECT_EQ(Limited().cores, 6U);
  EXPECT_EQ(Limited().memory_bytes, 2 * kGiB);
}

TEST_F(MachineTest, FindsTheVersion1GroupThatAContainerHasAsItsRoot) {
  Write("/proc/self/cgroup", "4:memory:/docker/abc\n1:cpu,cpuacct:/docker/abc\n");
  Write("/sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "50000\n");
  Write("/sys/fs/cgroup/cpu,cpuacct/cpu.cfs_period_us", "100000\n");
  Write("/sys/fs/cgroup/memory/memory.limit_in_bytes", "1073741824\n");
  EXPECT_EQ(Limited().cores, 1U);
  EXPECT_EQ(Limited().memory_bytes, kGiB);
}

TEST_F(MachineTest, MissingAndMalformedFilesSetNoLimit) {
  EXPECT_EQ(Limited().cores, 64U);
  Write("/proc/self/cgroup", "garbage\n0::relative\n0::/\n");
  Write("/sys/fs/cgroup/cpu.max", "100000 0\n");
  Write("/sys/fs/cgroup/memory.max", "-1\n");
  EXPECT_EQ(Limited().cores, 64U);
  EXPECT_EQ(Limited().memory_bytes, 256 * kGiB);
}

TEST_F(MachineTest, DefaultsGrowWithTheMachineWithinBounds) {
  const Machine small{.cores = 3, .memory_bytes = kGiB, .files = 4096};
  EXPECT_EQ(small.FrontThreads(), 0U);
  EXPECT_EQ(small.KeyIndexBytes(), 48 * kMiB);
  EXPECT_EQ(small.RecordCacheBytes(), 40 * kMiB);
  EXPECT_EQ(small.OpenTables(4096), 500U);
  const Machine usual{.cores = 8, .memory_bytes = 24 * kGiB, .files = 65'536};
  EXPECT_EQ(usual.FrontThreads(), 6U);
  EXPECT_EQ(usual.KeyIndexBytes(), kGiB);
  EXPECT_EQ(usual.RecordCacheBytes(), 768 * kMiB);
  EXPECT_EQ(usual.OpenTables(4096), 12'288U);
  EXPECT_EQ(usual.OpenTables(60'000), 536U) << "connections come first";
  const Machine huge{.cores = 128, .memory_bytes = 1024 * kGiB, .files = UINT64_MAX};
  EXPECT_EQ(huge.FrontThreads(), 8U);
  EXPECT_EQ(huge.KeyIndexBytes(), 4095 * kMiB);
  EXPECT_EQ(huge.OpenTables(4096), 50'000U);
}

}  // namespace
}  // namespace decree::rpc
