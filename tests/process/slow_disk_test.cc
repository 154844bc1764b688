// Disks whose syncs take long, or hang.

#include <signal.h>

#include <atomic>
#include <chrono>
#include <thread>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/process/support/process_cluster.h"

namespace decree::process {
namespace {

using std::chrono::steady_clock;

constexpr char kSlowWrite[] = "writing the log took";

ProcessCluster::Arguments WithSlowDisks() { return {.init = {}, .serve = {}, .has_slow_disks = true}; }

// Puts one after the other, on a thread of its own.
class Writer {
 public:
  explicit Writer(const ProcessCluster& cluster)
      : client_(cluster.NewClient(Seconds(2))), thread_([this] {
          while (!stops_) written_ += client_->Put("written", "v").ok() ? 1 : 0;
        }) {}
  ~Writer() { Stop(); }
  void Stop() {
    stops_ = true;
    if (thread_.joinable()) thread_.join();
  }
  // Waits for so many more.
  bool Await(uint64_t more) const {
    return WaitFor([this, enough = written_ + more] { return written_ >= enough; });
  }

 private:
  const std::unique_ptr<Client> client_;
  std::atomic<bool> stops_{false};
  std::atomic<uint64_t> written_{0};
  std::thread thread_;
};

TEST(SlowDiskTest, ReadsUnderTheLeaseDoNotWaitForIt) {
  constexpr Duration kDelay = Milliseconds(200);
  // The default timeouts tolerate syncs of only 100 ms.
  ProcessCluster cluster(
      3, {.init = {}, .serve = {"--election-timeout-min=2s", "--election-timeout-max=4s"}, .has_slow_disks = true});
  const uint32_t leader = cluster.AwaitLeader();
  ASSERT_TRUE(cluster.NewClient()->Put("k", "v").ok());
  for (uint32_t node = 1; node <= 3; ++node) cluster.DelaySyncs(node, kDelay);
  const Writer writer(cluster);
  ASSERT_TRUE(writer.Await(3)) << "by now the leader knows that its disk is slow";
  const auto reader = cluster.NewClientOf(leader);
  constexpr int kReads = 100;
  const auto started = steady_clock::now();
  for (int i = 0; i < kReads; ++i) ASSERT_EQ(reader->Get("k")->kv().value(), "v");
  EXPECT_LT(steady_clock::now() - started, kReads * kDelay / 4);
  EXPECT_EQ(cluster.Leader(), leader);
  const v1::NodeStatusResponse status = cluster.StatusOf(leader);
  ASSERT_GT(status.slow_work_size(), 0);
  EXPECT_GE(status.slow_work(0).longest_ms(), 200u);
  EXPECT_NE(cluster.Log(leader).find(kSlowWrite), std::string::npos);
}

TEST(SlowDiskTest, ALeaderWhoseSyncHangsIsFollowedNoMore) {
  ProcessCluster cluster(3, WithSlowDisks());
  const uint32_t leader = cluster.AwaitLeader();
  cluster.DelaySyncs(leader, Milliseconds(20));
  Writer writer(cluster);
  ASSERT_TRUE(writer.Await(20));
  cluster.DelaySyncs(leader, Seconds(10));
  const uint32_t next = cluster.AwaitLeader(leader);
  ASSERT_TRUE(writer.Await(20)) << "the other members have applied the change";
  // Its loop is free: it answers, and knows that it does not lead.
  EXPECT_EQ(cluster.StatusOf(leader).leader(), next);
  cluster.DelaySyncs(leader, Duration::zero());
  ASSERT_TRUE(WaitFor([&] { return cluster.Log(leader).find(kSlowWrite) != std::string::npos; })) << "the end of it";
  EXPECT_TRUE(writer.Await(20));
  writer.Stop();
  EXPECT_TRUE(cluster.AwaitAgreement());
}

TEST(SlowDiskTest, ANodeWhoseSyncHangsSaysSoAndEndsWhenItIsToldTo) {
  ProcessCluster cluster(3, WithSlowDisks());
  const uint32_t leader = cluster.AwaitLeader();
  cluster.DelaySyncs(leader, Milliseconds(20));
  const Writer writer(cluster);
  ASSERT_TRUE(writer.Await(20));
  cluster.DelaySyncs(leader, Seconds(60));
  cluster.AwaitLeader(leader);
  EXPECT_TRUE(WaitFor([&] { return cluster.StatusOf(leader).DebugString().find("the disk at") != std::string::npos; }));
  EXPECT_THAT(cluster.NewClientOf(leader)->Get("written").status().message(), testing::HasSubstr("the disk of n"));
  cluster.Signal(leader, SIGTERM);
  EXPECT_EQ(cluster.Wait(leader), 0) << cluster.Log(leader);
  cluster.DelaySyncs(leader, Duration::zero());
  cluster.Start(leader);
  EXPECT_TRUE(writer.Await(20));
  EXPECT_TRUE(WaitFor([&] { return cluster.StatusOf(leader).leader() != 0; }));
}

TEST(SlowDiskTest, OneThatHangsOutOfTheBlueDoesNoHarmEither) {
  ProcessCluster cluster(3, WithSlowDisks());
  const uint32_t leader = cluster.AwaitLeader();
  const Writer writer(cluster);
  ASSERT_TRUE(writer.Await(20));
  cluster.DelaySyncs(leader, Seconds(5));
  cluster.AwaitLeader(leader);
  ASSERT_TRUE(writer.Await(20));
  cluster.DelaySyncs(leader, Duration::zero());
  ASSERT_TRUE(WaitFor([&] { return cluster.Log(leader).find(kSlowWrite) != std::string::npos; }));
  EXPECT_TRUE(writer.Await(20));
}

}  // namespace
}  // namespace decree::process
