// Real nodes under load: killed, paused, cut down to a minority. Nothing acknowledged may be lost, no
// compare-and-swap may count twice, and the service comes back by itself.

#include <signal.h>

#include <atomic>
#include <chrono>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "rpc/client/errors.h"
#include "tests/process/support/load.h"
#include "tests/process/support/process_cluster.h"
#include "tests/support/linearizability.h"

namespace decree::process {
namespace {

using testing::HasSubstr;

// Goes on until the load has got on by this much.
void AwaitProgress(const Load& load, uint64_t operations) {
  const uint64_t goal = load.answered() + operations;
  ASSERT_TRUE(WaitFor([&] { return load.answered() >= goal; })) << "the load does not get on";
}

void ExpectLinearizable(Load& load) {
  load.Stop();
  const check::Verdict verdict = check::CheckHistory(load.history());
  EXPECT_TRUE(verdict.ok) << verdict.problem;
  EXPECT_GT(load.answered(), 200u) << "a load that hardly ran proves nothing";
}

TEST(ClusterTest, AnyNodeTakesAnyRequest) {
  ProcessCluster cluster(3);
  cluster.AwaitLeader();
  for (uint32_t node = 1; node <= 3; ++node) {
    const auto client = cluster.NewClientOf(node);
    const std::string key = StrCat("k", node);
    const auto put = client->Put(key, std::string("\0\xff", 2));
    ASSERT_TRUE(put.ok()) << put.status();
    for (uint32_t reader = 1; reader <= 3; ++reader) {
      const auto get = cluster.NewClientOf(reader)->Get(key);
      ASSERT_TRUE(get.ok()) << get.status();
      ASSERT_TRUE(get->found()) << "a linearizable read at n" << reader << " missed a write";
      EXPECT_EQ(get->kv().value(), std::string("\0\xff", 2));
      EXPECT_EQ(get->header().node(), reader) << "a follower serves from its own store";
      EXPECT_EQ(get->read(), v1::READ_MODE_LINEARIZABLE);
    }
    const auto stale = client->Get(key, ReadOptions::Any());
    ASSERT_TRUE(stale.ok()) << stale.status();
    EXPECT_EQ(stale->read(), v1::READ_MODE_STALE);
    const auto del = client->Delete(key);
    ASSERT_TRUE(del.ok()) << del.status();
    EXPECT_TRUE(del->deleted());
  }
  EXPECT_TRUE(cluster.AwaitAgreement());
}

TEST(ClusterTest, MoreWritesThanAreForwardedAtOnceAllEnd) {
  ProcessCluster cluster(3);
  const uint32_t follower = cluster.AwaitLeader() % 3 + 1;
  constexpr int kPuts = 2000;
  std::atomic<int> done{0};
  std::atomic<int> failed{0};
  const auto client = cluster.NewClientOf(follower, Seconds(60));
  ASSERT_TRUE(client->Put("key", "v").ok());
  for (int i = 0; i < kPuts; ++i) {
    v1::PutRequest put;
    put.set_key(StrCat("key", i));
    client->Start(put, [&](const auto& result) {
      if (!result.ok()) ++failed;
      ++done;
    });
  }
  EXPECT_TRUE(WaitFor([&] { return done == kPuts; }, Seconds(30))) << done;
  EXPECT_EQ(failed, 0);
}

TEST(ClusterTest, LimitsAreNamedAtTheDoor) {
  ProcessCluster cluster(3);
  cluster.AwaitLeader();
  const auto client = cluster.NewClient();
  EXPECT_TRUE(client->Put(std::string(4096, '\0'), std::string(1 << 20, '\0')).ok());
  const auto key = client->Put(std::string(4097, 'k'), "");
  EXPECT_TRUE(absl::IsInvalidArgument(key.status())) << key.status();
  EXPECT_THAT(key.status().message(), HasSubstr("4097 bytes; the limit is 4096"));
  const auto value = client->Put("k", std::string((3 << 19) + 1, 'v'));
  EXPECT_TRUE(absl::IsInvalidArgument(value.status())) << value.status();
  EXPECT_FALSE(client->Get("").ok());
}

TEST(ClusterTest, NothingIsLostWhenTheLeaderIsKilledAndThenAll) {
  ProcessCluster cluster(3);
  cluster.AwaitLeader();
  Load load(cluster, 6);
  AwaitProgress(load, 150);
  for (int round = 0; round < 2; ++round) {
    const uint32_t leader = cluster.AwaitLeader();
    cluster.Kill(leader);
    AwaitProgress(load, 100);
    cluster.Start(leader);
    AwaitProgress(load, 100);
  }
  cluster.KillAll();
  for (uint32_t node = 1; node <= 3; ++node) cluster.Start(node);
  AwaitProgress(load, 150);
  ExpectLinearizable(load);
  EXPECT_TRUE(cluster.AwaitAgreement());
}

TEST(ClusterTest, ASwapCountsOnceThroughKills) {
  ProcessCluster cluster(3);
  cluster.AwaitLeader();
  const auto client = cluster.NewClient(Seconds(3));
  ASSERT_TRUE(client->Put("counter", "0").ok());
  uint64_t done = 0;
  uint64_t unknown = 0;
  for (int step = 0; step < 120; ++step) {
    if (step % 40 == 20) cluster.Kill(cluster.AwaitLeader());
    if (step % 40 == 30) {
      for (uint32_t node = 1; node <= 3; ++node) {
        if (!cluster.IsRunning(node)) cluster.Start(node);
      }
    }
    const auto before = client->Get("counter");
    if (!before.ok()) continue;
    v1::CompareAndSwapRequest request;
    request.set_key("counter");
    request.set_value(std::to_string(std::stoull(before->kv().value()) + 1));
    request.set_expected_version(before->kv().version());
    const auto swap = client->CompareAndSwap(std::move(request));
    if (swap.ok() && swap->swapped()) ++done;
    if (!swap.ok() && rpc::MayHaveHappened(swap.status())) ++unknown;
  }
  const auto after = client->Get("counter");
  ASSERT_TRUE(after.ok()) << after.status();
  const uint64_t counter = std::stoull(after->kv().value());
  EXPECT_GE(counter, done) << "an acknowledged swap is lost";
  EXPECT_LE(counter, done + unknown) << "a swap has counted twice";
  EXPECT_EQ(after->kv().version(), counter + 1);
  EXPECT_GT(done, 60u);
}

TEST(ClusterTest, NewWritesSucceedSoonAfterTheLeaderIsKilled) {
  ProcessCluster cluster(3);
  const uint32_t leader = cluster.AwaitLeader();
  ASSERT_TRUE(cluster.NewClient()->Put("k", "1").ok());
  cluster.Kill(leader);
  // A fresh client, as a command line would be. The bound is many election timeouts: machines are noisy.
  const auto put = cluster.NewClient(Seconds(15))->Put("k", "2");
  EXPECT_TRUE(put.ok()) << put.status();
}

TEST(ClusterTest, APausedLeaderDoesNotServeWhatItMissed) {
  ProcessCluster cluster(3);
  const uint32_t old_leader = cluster.AwaitLeader();
  ASSERT_TRUE(cluster.NewClient()->Put("k", "before").ok());
  Load load(cluster, 4);
  AwaitProgress(load, 50);
  cluster.Signal(old_leader, SIGSTOP);
  // The others elect another; those who wait for the paused one run into their deadlines.
  const auto other = cluster.NewClientOf(old_leader % 3 + 1, Seconds(15));
  ASSERT_TRUE(WaitFor([&] { return other->Put("k", "after").ok(); }));
  cluster.Signal(old_leader, SIGCONT);
  const auto read = cluster.NewClientOf(old_leader, Seconds(15))->Get("k");
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_EQ(read->kv().value(), "after") << "the old leader has served a linearizable read";
  AwaitProgress(load, 150);
  ExpectLinearizable(load);
  EXPECT_TRUE(cluster.AwaitAgreement());
}

TEST(ClusterTest, FiveNodesWithTwoDeadServeAndThreeDeadRefuse) {
  ProcessCluster cluster(5);
  const uint32_t leader = cluster.AwaitLeader();
  ASSERT_TRUE(cluster.NewClient()->Put("k", "1").ok());
  const uint32_t second = leader % 5 + 1;
  cluster.Kill(leader);
  cluster.Kill(second);
  const uint32_t survivor = second % 5 + 1;
  ASSERT_TRUE(cluster.NewClient(Seconds(15))->Put("k", "2").ok());

  const uint32_t third = cluster.AwaitLeader();
  cluster.Kill(third);
  const uint32_t alive = third == survivor ? survivor % 5 + 1 : survivor;
  const auto client = cluster.NewClientOf(alive, Seconds(2));
  const auto put = client->Put("k", "3");
  EXPECT_FALSE(put.ok()) << "two of five have acknowledged a write";
  EXPECT_FALSE(client->Get("k").ok()) << "two of five have served a linearizable read";
  const auto stale = client->Get("k", ReadOptions::Any());
  ASSERT_TRUE(stale.ok()) << stale.status();
  EXPECT_TRUE(stale->found());

  cluster.Start(leader);
  const auto again = cluster.NewClient(Seconds(15))->Put("k", "4");
  EXPECT_TRUE(again.ok()) << again.status();
  cluster.Start(second);
  cluster.Start(third);
  EXPECT_TRUE(cluster.AwaitAgreement());
}

TEST(ClusterTest, WithoutAQuorumNothingWasCarriedOut) {
  ProcessCluster cluster(3);
  cluster.AwaitLeader();
  cluster.Kill(1);
  cluster.Kill(2);
  const auto client = cluster.NewClientOf(3, Milliseconds(1500));
  // At first it may lead, or have a connection to the leader that is not known to be lost: what is then
  // proposed or forwarded ends with its outcome unknown.
  ASSERT_TRUE(WaitFor([&] {
    const auto put = client->Put("k", "1");
    EXPECT_FALSE(put.ok());
    return !rpc::MayHaveHappened(put.status());
  }));
  const auto put = client->Put("k", "2");
  ASSERT_FALSE(put.ok());
  EXPECT_TRUE(absl::IsUnavailable(put.status()) || absl::IsDeadlineExceeded(put.status())) << put.status();
  EXPECT_FALSE(rpc::MayHaveHappened(put.status())) << put.status();
}

TEST(ClusterTest, SigtermEndsEachNodeInOrderAndLosesNothing) {
  ProcessCluster cluster(3);
  cluster.AwaitLeader();
  Load load(cluster, 4);
  AwaitProgress(load, 100);
  for (uint32_t node = 1; node <= 3; ++node) {
    cluster.Signal(node, SIGTERM);
    EXPECT_EQ(cluster.Wait(node), 0) << "node " << node;
    AwaitProgress(load, 50);
    cluster.Start(node);
    AwaitProgress(load, 50);
  }
  ExpectLinearizable(load);
  EXPECT_TRUE(cluster.AwaitAgreement());
}

TEST(ClusterTest, ADirectoryInUseIsRefusedAndSoIsAnEmptyOne) {
  ProcessCluster cluster(3);
  cluster.AwaitLeader();
  const auto run = [](const std::string& data) {
    const std::string command = StrCat(std::getenv("DECREED"), " serve --data ", data, " 2>&1 </dev/null");
    FILE* const pipe = popen(command.c_str(), "r");
    std::string text(4096, '\0');
    text.resize(fread(text.data(), 1, text.size(), pipe));
    EXPECT_NE(pclose(pipe), 0);
    return text;
  };
  EXPECT_THAT(run(cluster.DataDirectory(1)), HasSubstr("another process uses this directory"));
  EXPECT_THAT(run(cluster.DataDirectory(1) + "x"), HasSubstr("the directory holds no node's data"));
}

}  // namespace
}  // namespace decree::process
