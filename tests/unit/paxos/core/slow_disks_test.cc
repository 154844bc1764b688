// A leader gives way for its disk only if a quorum without it would do better.

#include <map>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/support/replica_cluster.h"

namespace decree::paxos {
namespace {

class SlowDisksTest : public testing::TestWithParam<uint32_t> {
 protected:
  SlowDisksTest() : cluster_(GetParam()), leader_(cluster_.ElectAny()) {}

  // Lets time pass while each write of a node takes as long as `write_time_` says.
  void Pass(Duration duration) {
    for (const Time end = cluster_.now() + duration; cluster_.now() < end; cluster_.Pass(Milliseconds(10))) {
      for (const auto& [node, time] : write_time_) {
        cluster_.HoldRecords(node);
        Write& write = writes_[node];
        for (; write.batches > 0 && cluster_.now() >= write.began + time; --write.batches) cluster_.SyncOldest(node);
        if (write.batches == 0) write = {cluster_.WaitingBatches(node), cluster_.now()};
      }
    }
  }
  void SlowAll(Duration time) {
    for (uint32_t node = 1; node <= cluster_.size(); ++node) {
      if (cluster_.IsAlive(node)) write_time_[node] = time + Milliseconds(30) * node;
    }
  }
  uint32_t Other(uint32_t steps = 1) const { return (leader_ + steps - 1) % cluster_.size() + 1; }
  uint32_t LeaderNow() const { return cluster_.replica(Other()).leader().value(); }

  struct Write {
    size_t batches = 0;
    Time began;
  };

  check::ReplicaCluster cluster_;
  const uint32_t leader_;
  std::map<uint32_t, Duration> write_time_;
  std::map<uint32_t, Write> writes_;
};

TEST_P(SlowDisksTest, LeaderStaysIfAllDisksAreSlow) {
  const Ballot ballot = cluster_.replica(leader_).ballot();
  for (int round = 0; round < 40; ++round) {
    SlowAll(round % 10 < 8 ? Seconds(1) : Duration::zero());
    ASSERT_EQ(cluster_.Propose(leader_, "put"), ProposeResult::kQueued);
    Pass(Milliseconds(730));
    EXPECT_FALSE(cluster_.replica(Other()).IsStalled(cluster_.now()));
  }
  Pass(Seconds(2));
  EXPECT_EQ(cluster_.replica(leader_).ballot(), ballot);
  EXPECT_TRUE(cluster_.HasConverged());
}

TEST_P(SlowDisksTest, LeaderStaysIfItMeetsASharedStallFirst) {
  cluster_.HoldRecords(leader_);
  cluster_.Propose(leader_, "put");
  cluster_.DeliverAll();
  SlowAll(Seconds(3));
  Pass(Seconds(2));
  EXPECT_EQ(LeaderNow(), leader_);
}

TEST_P(SlowDisksTest, LeaderGivesWayToFasterDisks) {
  cluster_.HoldRecords(leader_);
  cluster_.Propose(leader_, "put");
  Pass(Milliseconds(1200));
  EXPECT_THAT(LeaderNow(), testing::AllOf(testing::Ne(0), testing::Ne(leader_)));
}

TEST_P(SlowDisksTest, LeaderStaysIfTheOthersAreNoQuorum) {
  for (uint32_t dead = 0; dead < GetParam() / 2; ++dead) cluster_.Crash(Other(2 + dead));
  write_time_[leader_] = Seconds(3);
  cluster_.Propose(leader_, "put");
  Pass(Seconds(7));
  EXPECT_EQ(LeaderNow(), leader_);
  EXPECT_THAT(cluster_.Applied(leader_), testing::Contains("put"));
}

TEST_P(SlowDisksTest, ElectsALeaderWithSlowPromises) {
  cluster_.Crash(leader_);
  SlowAll(Seconds(2));
  Pass(Seconds(12));
  EXPECT_THAT(LeaderNow(), testing::AllOf(testing::Ne(0), testing::Ne(leader_)));
}

TEST_P(SlowDisksTest, FastCandidateWaitsForSlowVoters) {
  cluster_.Crash(leader_);
  SlowAll(Seconds(4));
  write_time_.erase(Other());
  Pass(Seconds(16));
  EXPECT_THAT(LeaderNow(), testing::AllOf(testing::Ne(0), testing::Ne(leader_)));
}

TEST_P(SlowDisksTest, NodeIsStalledUntilItAppliesWhatIsChosen) {
  cluster_.HoldEntries(Other());
  cluster_.HoldRecords(Other(2));
  cluster_.Propose(leader_, "put");
  const auto is_stalled = [this](uint32_t node) { return cluster_.replica(node).IsStalled(cluster_.now()); };
  Pass(Seconds(4));
  EXPECT_FALSE(is_stalled(Other()) || is_stalled(Other(2)));
  Pass(Seconds(2));
  EXPECT_TRUE(is_stalled(Other()) && is_stalled(Other(2)) && !is_stalled(leader_));
  cluster_.ReleaseEntries(Other());
  cluster_.ReleaseRecords(Other(2));
  EXPECT_FALSE(is_stalled(Other()) || is_stalled(Other(2)));
}

TEST_P(SlowDisksTest, LogTimeStandsStillWhileNothingIsChosen) {
  const auto log_time = [this] { return Duration(cluster_.replica(leader_).LogTimeAt(cluster_.now()).value()); };
  const Duration before = log_time();
  SlowAll(Seconds(20));
  write_time_.erase(leader_);
  cluster_.Propose(leader_, "put");
  Pass(Seconds(10));
  EXPECT_LT(log_time() - before, Seconds(1));
}

INSTANTIATE_TEST_SUITE_P(Nodes, SlowDisksTest, testing::Values(3, 5));

TEST(SoleVoterTest, WaitsOnlyForItsFormerLease) {
  check::ReplicaCluster cluster(1);
  cluster.Pass(Milliseconds(10));
  EXPECT_EQ(cluster.replica(1).role(), Role::kLeader);
  cluster.Crash(1);
  cluster.Restart(1);
  cluster.Pass(cluster.replica(1).configuration().lease - Milliseconds(1));
  EXPECT_NE(cluster.replica(1).role(), Role::kLeader);
  cluster.Pass(Milliseconds(2));
  EXPECT_EQ(cluster.replica(1).role(), Role::kLeader);
}

}  // namespace
}  // namespace decree::paxos
