// Leadership is handed over, on demand and when a leader is told to end: without an election timeout, and
// without a failed request.

#include <signal.h>

#include <algorithm>
#include <chrono>
#include <iostream>
#include <thread>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/process/support/load.h"
#include "tests/process/support/process_cluster.h"
#include "tests/support/linearizability.h"
#include "tests/support/timing_target.h"

namespace decree::process {
namespace {

using std::chrono::steady_clock;
using testing::HasSubstr;

// Long, so that whoever leads sooner was handed leadership.
constexpr Duration kElectionTimeout = Milliseconds(4000);

ProcessCluster::Arguments WithLongTimeouts() {
  const std::vector<std::string> timeouts{"--election-timeout-min", StrCat(ToMilliseconds(kElectionTimeout), "ms"),
                                          "--election-timeout-max", "5s"};
  return {.init = timeouts, .serve = timeouts};
}

// A node that has just started gives no promise, so it can neither be an heir nor help one.
void AwaitReady(const ProcessCluster& cluster) {
  const auto client = cluster.NewClient();
  for (uint32_t node = 1; node <= cluster.size(); ++node) {
    ASSERT_TRUE(WaitFor([&] {
      const auto status = client->NodeStatus(node - 1);
      return status.ok() && status->uptime_ms() > 2 * status->lease_ms() && status->peers_connected() == 2;
    }));
  }
}

// How often another node has become leader through a transfer from this one, by the logs.
size_t TransfersFrom(const ProcessCluster& cluster, uint32_t leader) {
  const std::string line = StrCat("reason=handed_over predecessor=n", leader);
  size_t count = 0;
  for (uint32_t node = 1; node <= cluster.size(); ++node) {
    const std::string log = cluster.Log(node);
    for (size_t at = log.find(line); at != std::string::npos; at = log.find(line, at + 1)) ++count;
  }
  return count;
}

uint64_t Unanswered(const check::History& history) {
  uint64_t count = 0;
  for (const check::Operation& operation : history) count += operation.IsAnswered() ? 0 : 1;
  return count;
}

TEST(HandOverTest, ALeaderThatIsToldToEndHandsOverFirst) {
  ProcessCluster cluster(3, WithLongTimeouts());
  cluster.AwaitLeader();
  Load load(cluster, 4);
  ASSERT_TRUE(WaitFor([&] { return load.answered() > 100; }));
  for (int round = 0; round < 3; ++round) {
    const uint32_t leader = cluster.AwaitLeader();
    AwaitReady(cluster);
    const auto client = cluster.NewClientOf(leader % 3 + 1, Seconds(30));
    ASSERT_TRUE(client->Put("warm", "up").ok());
    const size_t transfers = TransfersFrom(cluster, leader);
    cluster.Signal(leader, SIGTERM);
    ASSERT_TRUE(WaitFor([&] { return cluster.StatusOf(leader % 3 + 1).leader() != leader; }));
    const auto put = client->Put("k", "v");
    EXPECT_TRUE(put.ok()) << put.status();
    EXPECT_EQ(TransfersFrom(cluster, leader), transfers + 1) << "nobody was handed leadership";
    EXPECT_EQ(cluster.Wait(leader), 0);
    cluster.Start(leader);
  }
  load.Stop();
  EXPECT_EQ(Unanswered(load.history()), 0u) << "requests have failed";
  const check::Verdict verdict = check::CheckHistory(load.history());
  EXPECT_TRUE(verdict.ok) << verdict.problem;
}

TEST(HandOverTest, OnBusyDisksItTakesLongerAndFailsNoRequestEither) {
  ProcessCluster::Arguments arguments = WithLongTimeouts();
  arguments.has_slow_disks = true;
  ProcessCluster cluster(3, arguments);
  const uint32_t leader = cluster.AwaitLeader();
  AwaitReady(cluster);
  // It knows no other node.
  const auto client = cluster.NewClientOf(leader, Seconds(10));
  for (uint32_t node = 1; node <= 3; ++node) cluster.DelaySyncs(node, Milliseconds(200));
  ASSERT_TRUE(client->Put("warm", "up").ok());
  cluster.Signal(leader, SIGTERM);
  const auto put = client->Put("k", "v");
  EXPECT_TRUE(put.ok()) << put.status();
  EXPECT_EQ(cluster.Wait(leader), 0);
}

// Nothing else happens that would make it send what it has to say.
TEST(HandOverTest, AnIdleLeaderHandsOverAtOnce) {
  ProcessCluster cluster(3);
  std::vector<Duration> gaps;
  for (int round = 0; round < 5; ++round) {
    const uint32_t leader = cluster.AwaitLeader();
    AwaitReady(cluster);
    std::this_thread::sleep_for(std::chrono::milliseconds(200));
    const size_t transfers = TransfersFrom(cluster, leader);
    const auto started = steady_clock::now();
    cluster.Signal(leader, SIGTERM);
    ASSERT_TRUE(WaitFor([&] {
      const uint32_t next = cluster.StatusOf(leader % 3 + 1).leader();
      return next != 0 && next != leader;
    }));
    gaps.push_back(steady_clock::now() - started);
    EXPECT_TRUE(WaitFor([&] { return TransfersFrom(cluster, leader) > transfers; }));
    EXPECT_EQ(cluster.Wait(leader), 0);
    cluster.Start(leader);
  }
  std::sort(gaps.begin(), gaps.end());
  // An election because of silence takes twice as long.
  check::ReportTiming("median time without a leader after SIGTERM", gaps[gaps.size() / 2], Milliseconds(300));
}

TEST(HandOverTest, OnDemandToWhomIsNamedOrWhoeverIsMostAdvanced) {
  ProcessCluster cluster(3, WithLongTimeouts());
  const uint32_t leader = cluster.AwaitLeader();
  const auto client = cluster.NewClient(Seconds(30));
  ASSERT_TRUE(client->Put("k", "v").ok());
  const uint32_t heir = leader % 3 + 1;
  const auto named = client->TransferLeadership(heir);
  ASSERT_TRUE(named.ok()) << named.status();
  EXPECT_EQ(named->leader(), heir);
  const auto any = client->TransferLeadership(0);
  ASSERT_TRUE(any.ok()) << any.status();
  EXPECT_NE(any->leader(), heir);
  EXPECT_TRUE(client->Put("k", "w").ok());
  EXPECT_EQ(TransfersFrom(cluster, leader), 1u);
  EXPECT_EQ(TransfersFrom(cluster, heir), 1u);

  const auto stranger = client->TransferLeadership(9);
  EXPECT_THAT(stranger.status().message(), HasSubstr("n9 is not a voting member"));
  const auto itself = client->TransferLeadership(any->leader());
  ASSERT_TRUE(itself.ok()) << itself.status();
  EXPECT_EQ(itself->leader(), any->leader());
  const uint32_t dead = any->leader() % 3 + 1;
  cluster.Kill(dead);
  ASSERT_TRUE(WaitFor([&] { return absl::IsFailedPrecondition(client->TransferLeadership(dead).status()); }))
      << "a dead node was made the heir";
}

}  // namespace
}  // namespace decree::process
