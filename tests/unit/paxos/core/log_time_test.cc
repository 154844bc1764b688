#include <gtest/gtest.h>

#include "tests/support/replica_cluster.h"

namespace decree::paxos {
namespace {

// A jump would expire the leases that the second leader granted.
TEST(LogTimeJumpTest, ADeposedLeadersUnchosenEntriesDoNotAdvanceLogTime) {
  check::ReplicaCluster cluster(3);
  ASSERT_TRUE(cluster.Elect(1));
  cluster.Pass(Seconds(100));
  cluster.passes = [](const Envelope& envelope) { return envelope.from != NodeId(1); };
  for (int i = 0; i < 8; ++i) {
    cluster.Propose(1, std::string(600 << 10, 'x'));
    cluster.Pass(Milliseconds(20));
  }
  cluster.Crash(1);
  const auto stamp = [&](uint32_t leader) {
    cluster.Propose(leader, "stamp");
    cluster.Pass(Milliseconds(200));
    return cluster.AppliedAt(leader, cluster.LastApplied(leader))->log_time.value();
  };
  const uint32_t second = cluster.ElectAny();
  const Time start = cluster.now();
  const uint64_t before = stamp(second);
  cluster.Crash(second);
  cluster.LoseNothing();
  cluster.Restart(1);
  const uint64_t after = stamp(cluster.ElectAny());
  EXPECT_LE(std::chrono::nanoseconds(after - before), cluster.now() - start);
}

}  // namespace
}  // namespace decree::paxos
