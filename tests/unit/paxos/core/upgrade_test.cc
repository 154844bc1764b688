// A cluster changes over to a new version, one node after the other.

#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/support/replica_cluster.h"

namespace decree::paxos {
namespace {

using check::ReplicaCluster;
using testing::HasSubstr;

const FeatureLevel kNew{.number = 2, .version = "0.9.0"};

class UpgradeTest : public testing::Test {
 protected:
  void Begin(Duration raise_after) {
    cluster_.emplace(3, Voters(3), Options{.distant_from = {}, .raise_level_after = raise_after});
    ASSERT_NE(cluster_->ElectAny(), 0u);
  }
  void Install(uint32_t node, const FeatureLevel& level) {
    cluster_->Crash(node);
    cluster_->Install(node, level);
    cluster_->Restart(node);
    cluster_->Pass(Seconds(3));
  }
  Status Finish(const FeatureLevel& level = kNew) {
    Status status;
    for (int i = 0; i < 100; ++i) {
      status = cluster_->ChangeMembers(cluster_->ElectAny(), RaiseLevel{level}, false);
      if (!absl::IsUnavailable(status)) break;
      cluster_->Pass(Milliseconds(20));
    }
    return status;
  }
  uint32_t LevelAt(uint32_t node) { return cluster_->replica(node).configuration().level.number; }

  std::optional<ReplicaCluster> cluster_;
};

TEST_F(UpgradeTest, WhatIsNewIsUsedOnceEveryMemberSpeaksIt) {
  Begin(Duration::zero());
  Install(1, kNew);
  Install(2, kNew);
  EXPECT_THAT(Finish().ToString(), HasSubstr("n3 still runs an older version"));
  Install(3, kNew);
  EXPECT_EQ(LevelAt(1), 1u);
  ASSERT_TRUE(Finish().ok());
  cluster_->Pass(Seconds(1));
  for (const uint32_t node : {1, 2, 3}) EXPECT_EQ(LevelAt(node), 2u) << node;
  EXPECT_TRUE(Finish().ok()) << "it can be asked for again";
}

// A leader of the old version would not close the further slots.
TEST_F(UpgradeTest, OneSlotIsInFlightUntilItIsFinished) {
  Begin(Duration::zero());
  for (const uint32_t node : {1, 2, 3}) Install(node, kNew);
  const auto slots_of_two_commands = [&] {
    const uint32_t leader = cluster_->ElectAny();
    cluster_->Propose(leader, "a");
    cluster_->Propose(leader, "b");
    return cluster_->replica(leader).proposer().slots_in_flight();
  };
  EXPECT_EQ(slots_of_two_commands(), 1u);
  ASSERT_TRUE(Finish().ok());
  EXPECT_EQ(slots_of_two_commands(), 2u);
}

TEST_F(UpgradeTest, ItGoesAheadOfCommandsThatWaitForASlot) {
  Begin(Duration::zero());
  for (const uint32_t node : {1, 2, 3}) Install(node, kNew);
  const uint32_t leader = cluster_->ElectAny();
  cluster_->Propose(leader, "in flight");
  cluster_->Propose(leader, "waiting");
  EXPECT_TRUE(absl::IsUnavailable(cluster_->ChangeMembers(leader, RaiseLevel{kNew}, false)));
  EXPECT_EQ(cluster_->replica(leader).proposer().slots_in_flight(), 1u);
  cluster_->Pass(Seconds(1));
  EXPECT_THAT(cluster_->Applied(leader), testing::ElementsAre("in flight", "configuration", "waiting"));
}

TEST_F(UpgradeTest, AnOldLeaderRaisesNothingForNewOthers) {
  Begin(Duration::zero());
  const uint32_t leader = cluster_->ElectAny();
  for (const uint32_t node : {1, 2, 3}) {
    if (node != leader) Install(node, kNew);
  }
  const Status status = cluster_->ChangeMembers(leader, RaiseLevel{{}}, false);
  EXPECT_THAT(status.ToString(), HasSubstr("n" + std::to_string(leader) + " still runs an older version"));
}

TEST_F(UpgradeTest, NobodyKnowsWhatAMissingMemberSpeaks) {
  Begin(Duration::zero());
  cluster_->Crash(3);
  Install(1, kNew);
  Install(2, kNew);
  EXPECT_THAT(Finish().ToString(), HasSubstr("n3 is unreachable"));
}

TEST_F(UpgradeTest, DoesNotFinishASecondAfterAMemberStopped) {
  Begin(Duration::zero());
  for (const uint32_t node : {1, 2, 3}) Install(node, kNew);
  cluster_->Crash(cluster_->ElectAny() % 3 + 1);
  cluster_->Pass(Seconds(1));
  EXPECT_THAT(Finish().ToString(), HasSubstr("may come back with an older version"));
}

TEST_F(UpgradeTest, TheWayBackStaysOpenForAMemberThatDiedOfTheNewVersion) {
  Begin(Seconds(60));
  for (const uint32_t node : {1, 2, 3}) Install(node, kNew);
  const uint32_t leader = cluster_->ElectAny();
  cluster_->Crash(leader % 3 + 1);
  cluster_->Pass(Seconds(100));
  EXPECT_EQ(LevelAt(leader), 1u);
  EXPECT_THAT(Finish().ToString(), HasSubstr("is unreachable"));
}

TEST_F(UpgradeTest, ItEndsByItself) {
  Begin(Seconds(60));
  for (const uint32_t node : {1, 2}) Install(node, kNew);
  cluster_->Pass(Seconds(100));
  Install(3, kNew);
  cluster_->Pass(Seconds(50));
  EXPECT_EQ(LevelAt(1), 1u) << "counted from when the last one speaks it";
  cluster_->Pass(Seconds(15));
  EXPECT_EQ(LevelAt(1), 2u);
}

TEST_F(UpgradeTest, AnOldVersionTakesInNothingAfterIt) {
  Begin(Duration::zero());
  for (const uint32_t node : {1, 2, 3}) Install(node, kNew);
  // It goes back when nobody can hear of it any more.
  cluster_->Crash(3);
  ASSERT_TRUE(Finish().ok());
  const uint32_t leader = cluster_->ElectAny();
  cluster_->Propose(leader, "new");
  cluster_->Pass(Seconds(1));
  const Slot before = cluster_->LastApplied(3);
  cluster_->Install(3, {});
  cluster_->Restart(3);
  cluster_->Pass(Seconds(3));
  EXPECT_THAT(cluster_->replica(3).WhyItMustEnd(), HasSubstr("install version 0.9.0 or a later one"));
  EXPECT_EQ(cluster_->LastApplied(3), before);
  Install(3, kNew);
  EXPECT_EQ(cluster_->LastApplied(3), cluster_->LastApplied(leader));
}

TEST_F(UpgradeTest, WhoJoinsSpeaksWhatTheClusterUses) {
  Configuration members = Voters(3);
  members.level = kNew;
  AddLearner add{.incarnation = Incarnation(7), .peer_address = "new:1", .client_address = "new:2"};
  EXPECT_THAT(After(add, members).status().ToString(), HasSubstr("install version 0.9.0 or a later one"));
  add.speaks = 2;
  EXPECT_TRUE(After(add, members).ok());
}

}  // namespace
}  // namespace decree::paxos
