// Old versions of keys go by themselves, or when somebody asks for it, and their room on disk comes back.

#include <filesystem>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/process/support/process_cluster.h"

namespace decree::process {
namespace {

using testing::HasSubstr;

uint64_t BytesIn(const std::string& directory) {
  uint64_t bytes = 0;
  for (const auto& entry : std::filesystem::directory_iterator(directory)) {
    std::error_code gone;  // LevelDB removes tables meanwhile.
    const uint64_t size = entry.file_size(gone);
    if (!gone) bytes += size;
  }
  return bytes;
}

class CompactionTest : public testing::Test {
 protected:
  static void Overwrite(const ProcessCluster& cluster, Client& client, int count) {
    for (int i = 0; i < count; ++i) {
      ASSERT_TRUE(client.Put(StrCat("k", i % 5), std::string(200'000, static_cast<char>('a' + i % 26))).ok());
    }
    ASSERT_TRUE(cluster.AwaitAgreement());
  }
  static bool AwaitStoresBelow(const ProcessCluster& cluster, uint64_t bytes) {
    return WaitFor([&] {
      for (uint32_t node = 1; node <= cluster.size(); ++node) {
        if (BytesIn(cluster.DataDirectory(node) + "/store") > bytes) return false;
      }
      return true;
    });
  }
};

TEST_F(CompactionTest, WhatIsOldGoesByItself) {
  ProcessCluster cluster(3, {.serve = {"--history-revisions=20"}});
  cluster.AwaitLeader();
  const auto client = cluster.NewClient(Seconds(20));
  Overwrite(cluster, *client, 400);
  EXPECT_TRUE(WaitFor([&] { return cluster.StatusOf(1).oldest_revision() > 370; }));
  EXPECT_TRUE(AwaitStoresBelow(cluster, 40 << 20));

  for (const v1::ReadMode read : {v1::READ_MODE_LINEARIZABLE, v1::READ_MODE_STALE}) {
    v1::RangeRequest old;
    old.set_revision(100);
    old.set_read(read);
    const auto refused = client->Range(old);
    EXPECT_TRUE(absl::IsOutOfRange(refused.status()));
    EXPECT_THAT(refused.status().message(), HasSubstr("revision 100 was compacted; the oldest that can be read is"));
  }
  EXPECT_EQ(client->Get("k4")->kv().version(), 80u);
  EXPECT_TRUE(cluster.AwaitAgreement());
}

TEST_F(CompactionTest, GoesOnAfterARestart) {
  ProcessCluster cluster(3, {.serve = {"--compaction=off"}});
  cluster.AwaitLeader();
  const auto client = cluster.NewClient(Seconds(20));
  Overwrite(cluster, *client, 400);
  for (int i = 0; i < 5; ++i) ASSERT_TRUE(client->Delete(StrCat("k", i)).ok());
  EXPECT_EQ(cluster.StatusOf(1).oldest_revision(), 1u);
  const auto response = client->Compact(0);
  ASSERT_TRUE(response.ok()) << response.status();
  EXPECT_EQ(response->oldest_revision(), 406u);
  EXPECT_TRUE(absl::IsOutOfRange(client->Compact(407).status()));
  cluster.KillAll();
  for (uint32_t node = 1; node <= 3; ++node) cluster.Start(node);
  cluster.AwaitLeader();
  EXPECT_TRUE(AwaitStoresBelow(cluster, 20 << 20));
  EXPECT_EQ(cluster.StatusOf(1).oldest_revision(), 406u);
  EXPECT_FALSE(client->Get("k1")->found());
  EXPECT_TRUE(cluster.AwaitAgreement());
}

}  // namespace
}  // namespace decree::process
