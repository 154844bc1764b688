#include "rpc/service/kv/auto_compaction.h"

#include "tests/unit/kv/kv_fixture.h"

namespace decree::rpc {
namespace {

constexpr uint64_t kMinute = 60'000'000'000;

class OldestToKeepTest : public testing::Test {
 protected:
  // A write each minute.
  OldestToKeepTest() {
    for (uint64_t minute = 1; minute <= 100; ++minute) {
      kv_.log_time = paxos::LogTime(minute * kMinute);
      kv_.ApplyOne(kv::PutCommand("a", "v"));
    }
  }
  uint64_t Oldest(uint64_t minute, const HistoryLimits& limits) {
    return OldestToKeep(kv_.machine(), paxos::LogTime(minute * kMinute), limits);
  }

  paxos::SimulatedFileSystem files_{1};
  kv::OpenStore kv_{files_};
};

TEST_F(OldestToKeepTest, FollowsTheLogTime) {
  const HistoryLimits hour{.time = std::chrono::minutes(60)};
  EXPECT_EQ(Oldest(59, hour), 0u);
  EXPECT_EQ(Oldest(100, hour), 41u) << "what was the newest at minute 40";
  EXPECT_EQ(Oldest(150, hour), 91u);
  EXPECT_EQ(Oldest(10'000, hour), 101u) << "also when nobody writes any more";
}

TEST_F(OldestToKeepTest, LimitsTheNumberOfRevisions) {
  const HistoryLimits few{.time = std::chrono::hours(10'000), .revisions = 40};
  EXPECT_EQ(Oldest(100, few), 61u);
  kv_.ApplyOne(kv::CompactCommand(60));
  EXPECT_EQ(Oldest(100, few), 0u) << "one more is not worth a command";
  kv_.ApplyOne(kv::PutCommand("a", "v"));
  EXPECT_EQ(Oldest(100, few), 62u);
}

TEST_F(OldestToKeepTest, DoesNotCountTheGapOfARestore) {
  kv_.ApplyOne(kv::JumpCommand(uint64_t{1} << 50));
  kv_.ApplyOne(kv::PutCommand("a", "v"));
  EXPECT_EQ(Oldest(100, {.time = std::chrono::hours(10'000), .revisions = 200}), 0u);
  EXPECT_EQ(Oldest(100, {.time = std::chrono::hours(10'000), .revisions = 40}), 62u);
}

}  // namespace
}  // namespace decree::rpc
