// Alarms: who raises them, how all hear of them, and what they stop (rule 10).

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "paxos/core/alarm_board.h"
#include "tests/support/core_fixture.h"
#include "tests/support/replica_cluster.h"

namespace decree::paxos {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class AlarmBoardTest : public testing::Test {
 protected:
  AlarmBoard one_{NodeId(1), {}};
  AlarmBoard other_{NodeId(2), {}};
};

TEST_F(AlarmBoardTest, AnAlarmIsRaisedOnce) {
  one_.Raise(AlarmKind::kWrongState, Slot(7));
  EXPECT_TRUE(one_.TakeChange());
  one_.Raise(AlarmKind::kWrongState, Slot(8));
  EXPECT_FALSE(one_.TakeChange());
  EXPECT_THAT(one_.Texts(), ElementsAre(HasSubstr("the state of n1 differs from the majority's at slot 7")));
}

TEST_F(AlarmBoardTest, ItGetsToTheOthersAndIsClearedThere) {
  one_.Raise(AlarmKind::kTwoValues, Slot(7));
  const Alarms before = one_.alarms();
  other_.Merge(before);
  EXPECT_TRUE(other_.StopsWrites());
  EXPECT_FALSE(other_.IsRaisedHere(AlarmKind::kTwoValues)) << "it is of n1";
  other_.Clear();
  one_.Merge(other_.alarms());
  EXPECT_FALSE(one_.StopsWrites());
  EXPECT_THAT(one_.Texts(), IsEmpty());
  one_.Merge(before);
  EXPECT_THAT(one_.Texts(), IsEmpty()) << "a node that was away brings it back";
  EXPECT_TRUE(one_.WasRaisedHere(AlarmKind::kTwoValues));
}

TEST_F(AlarmBoardTest, OneThatWasClearedCanBeRaisedAgain) {
  one_.Raise(AlarmKind::kDisputedState, Slot(7));
  one_.Clear();
  one_.Raise(AlarmKind::kDisputedState, Slot(9));
  other_.Merge(one_.alarms());
  EXPECT_TRUE(other_.StopsWrites());
}

TEST_F(AlarmBoardTest, WhatIsClearedStaysSoWhenAllIsClearedAgain) {
  one_.Raise(AlarmKind::kDisputedState, Slot(7));
  one_.Clear();
  one_.Clear();
  EXPECT_THAT(one_.Texts(), IsEmpty());
}

TEST_F(AlarmBoardTest, NothingIsNewInWhatWasToldBefore) {
  one_.Raise(AlarmKind::kDisputedState, Slot(7));
  other_.Merge(one_.alarms());
  EXPECT_TRUE(other_.TakeChange());
  other_.Merge(one_.alarms());
  EXPECT_FALSE(other_.TakeChange());
}

TEST_F(AlarmBoardTest, AWrongStateStopsNobodysWrites) {
  one_.Raise(AlarmKind::kWrongState, Slot(7));
  EXPECT_FALSE(one_.StopsWrites());
}

TEST_F(AlarmBoardTest, ClearedAlarmsMakeRoomForNewOnes) {
  Alarms many;
  for (uint32_t node = 2; node < 2 + AlarmBoard::kAlarmsMax; ++node) {
    many[{.node = NodeId(node), .kind = AlarmKind::kWrongState}] = {.changes = 1, .slot = Slot(1)};
  }
  one_.Merge(many);
  one_.Raise(AlarmKind::kWrongState, Slot(7));
  EXPECT_EQ(one_.alarms().size(), AlarmBoard::kAlarmsMax);
  one_.Clear();
  one_.Raise(AlarmKind::kWrongState, Slot(7));
  EXPECT_TRUE(one_.IsRaisedHere(AlarmKind::kWrongState));
}

// Three nodes, of which some come to another state than they should from slot 2 on.
class DifferingStatesTest : public testing::Test {
 protected:
  void Falsify(uint32_t wrong) {
    cluster_.digest_of = [wrong](NodeId node, Slot slot) {
      return slot.value() + (node == NodeId(wrong) && slot >= Slot(2) ? 1000 : 0);
    };
  }
  // Writes until so much time has passed.
  void Write(Duration duration) {
    for (Duration passed{}; passed < duration; passed += Seconds(2)) {
      cluster_.Propose(cluster_.ElectAny(), "put-a");
      cluster_.Pass(Seconds(2));
    }
  }

  check::ReplicaCluster cluster_{3};
};

TEST_F(DifferingStatesTest, TheOneThatDiffersFromAMajorityServesNothing) {
  ASSERT_TRUE(cluster_.Elect(3));
  Falsify(3);
  Write(Seconds(6));
  EXPECT_FALSE(cluster_.replica(3).may_serve());
  EXPECT_TRUE(cluster_.replica(3).may_vote()) << "its log is sound";
  const uint32_t leader = cluster_.ElectAny();
  EXPECT_NE(leader, 3u);
  EXPECT_EQ(cluster_.Propose(leader, "put-b"), ProposeResult::kQueued);
  for (const uint32_t node : {1, 2, 3}) {
    EXPECT_THAT(cluster_.replica(node).alarms().Texts(), ElementsAre(HasSubstr("the state of n3 differs")));
  }
  // A restart changes nothing.
  cluster_.Crash(3);
  cluster_.Restart(3);
  EXPECT_FALSE(cluster_.replica(3).may_serve());
}

TEST_F(DifferingStatesTest, AnAlarmWhoseCauseIsThereComesBack) {
  Falsify(3);
  Write(Seconds(6));
  cluster_.ClearAlarms(1);
  EXPECT_THAT(cluster_.replica(1).alarms().Texts(), IsEmpty());
  Write(Seconds(4));
  EXPECT_THAT(cluster_.replica(1).alarms().Texts(), ElementsAre(HasSubstr("the state of n3 differs")));
  Falsify(0);
  Write(Seconds(4));
  cluster_.ClearAlarms(1);
  Write(Seconds(4));
  for (const uint32_t node : {1, 2, 3}) EXPECT_THAT(cluster_.replica(node).alarms().Texts(), IsEmpty());
  EXPECT_TRUE(cluster_.replica(3).may_serve());
}

TEST_F(DifferingStatesTest, WhereNoMajorityIsKnownNothingIsWrittenUntilThereIs) {
  ASSERT_TRUE(cluster_.Elect(1));
  cluster_.Crash(3);
  Falsify(2);
  Write(Seconds(4));
  EXPECT_EQ(cluster_.Propose(cluster_.ElectAny(), "put-b"), ProposeResult::kQueued) << "n3 may come and tell";
  cluster_.Pass(Seconds(8));
  EXPECT_EQ(cluster_.Propose(cluster_.ElectAny(), "put-c"), ProposeResult::kAlarm);
  EXPECT_TRUE(cluster_.replica(1).may_serve()) << "reads go on";
  cluster_.Restart(3);
  cluster_.Pass(Seconds(4));
  EXPECT_FALSE(cluster_.replica(2).may_serve());
  cluster_.ClearAlarms(1);
  cluster_.Pass(Seconds(2));
  EXPECT_EQ(cluster_.Propose(cluster_.ElectAny(), "put-d"), ProposeResult::kQueued);
  EXPECT_FALSE(cluster_.replica(2).may_serve()) << "it is still wrong";
}

TEST_F(DifferingStatesTest, SendsNoSnapshotOfADisputedState) {
  const auto sends_snapshot = [this] {
    const Envelope request = From(2, 1, SnapshotRequest{.number = 1});
    return !cluster_.Inject(1, request).snapshot_reads.empty();
  };
  ASSERT_TRUE(cluster_.Elect(1));
  cluster_.Pass(Seconds(2));
  EXPECT_TRUE(sends_snapshot());
  cluster_.Crash(3);
  Falsify(2);
  Write(Seconds(6));
  EXPECT_FALSE(sends_snapshot());
}

}  // namespace
}  // namespace decree::paxos
