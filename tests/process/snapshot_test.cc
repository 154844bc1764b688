// A node that was away for so long that no log has what it lacks takes in the state of another.

#include <filesystem>
#include <thread>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/process/support/process_cluster.h"

namespace decree::process {
namespace {

using testing::HasSubstr;

TEST(SnapshotTest, ANodeThatWasAwayForLongTakesTheStateOfAnother) {
  // As little log as there may be.
  ProcessCluster cluster(3, {.serve = {"--segment-size=16MiB", "--tail-size=1MiB", "--log-keep-max=1MiB"}});
  const uint32_t leader = cluster.AwaitLeader();
  const uint32_t away = leader % 3 + 1;
  const auto client = cluster.NewClient(Seconds(20));
  const auto write = [&](int count) {
    for (int i = 0; i < count; ++i) {
      ASSERT_TRUE(client->Put(StrCat("k", i % 50), std::string(200'000, static_cast<char>('a' + i % 26))).ok());
    }
  };
  write(10);
  cluster.Kill(away);
  write(400);
  cluster.Start(away);
  write(100);
  ASSERT_TRUE(cluster.AwaitAgreement());
  EXPECT_THAT(cluster.Log(away), HasSubstr("installed a snapshot"));
  EXPECT_TRUE(std::filesystem::exists(cluster.DataDirectory(away) + "/store.replaced"));
  EXPECT_TRUE(WaitFor([&] { return !std::filesystem::exists(cluster.DataDirectory(away) + "/store"); }));
  // It looks after its directory once a second.
  std::this_thread::sleep_for(std::chrono::seconds(2));
  EXPECT_EQ(cluster.StatusOf(away).node(), away) << cluster.Log(away);

  cluster.KillAll();
  for (uint32_t node = 1; node <= 3; ++node) cluster.Start(node);
  cluster.AwaitLeader();
  write(10);
  EXPECT_TRUE(cluster.AwaitAgreement());
  const auto there = cluster.NewClientOf(away);
  EXPECT_EQ(there->Get("k49")->kv().version(), 10u);
}

}  // namespace
}  // namespace decree::process
