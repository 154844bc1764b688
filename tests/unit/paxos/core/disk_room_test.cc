// What a cluster does while disks are full, or too slow.

#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/support/replica_cluster.h"

namespace decree::paxos {
namespace {

using check::ReplicaCluster;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

class DiskRoomTest : public testing::Test {
 protected:
  DiskRoomTest() : leader_(cluster_.ElectAny()) {}

  uint32_t Other(uint32_t steps) const { return (leader_ + steps - 1) % 3 + 1; }
  void SetRoom(uint32_t node, Room room, uint64_t missing = 1) {
    cluster_.replica(node).SetDisk({.room = room, .missing_bytes = missing, .directory = "data"});
  }
  // So long that the leader has heard of it.
  void Settle() { cluster_.Pass(Milliseconds(500)); }
  ProposeResult Propose(const std::string& command, Room needed) {
    return cluster_.replica(leader_).Propose(ProposalId(next_id_++), command, kTimeNever, needed);
  }

  ReplicaCluster cluster_{3};
  const uint32_t leader_;
  uint64_t next_id_ = 1000;
};

TEST_F(DiskRoomTest, OneFullDiskHoldsNothingUp) {
  SetRoom(Other(1), Room::kNone);
  Settle();
  EXPECT_EQ(cluster_.Propose(leader_, "put"), ProposeResult::kQueued);
  Settle();
  EXPECT_THAT(cluster_.Applied(leader_), ElementsAre("put"));
}

TEST_F(DiskRoomTest, FullFollowerKeepsItsReserveUntilItHasSpace) {
  SetRoom(Other(1), Room::kNone);
  Settle();
  cluster_.Propose(leader_, "put");
  cluster_.Pass(Seconds(3));
  EXPECT_THAT(cluster_.Applied(Other(1)), IsEmpty());
  EXPECT_TRUE(cluster_.replica(Other(1)).IsHeldBackByDisk());
  SetRoom(Other(1), Room::kToFree);
  cluster_.Pass(Seconds(3));
  EXPECT_THAT(cluster_.Applied(Other(1)), ElementsAre("put"));
  EXPECT_FALSE(cluster_.replica(Other(1)).IsHeldBackByDisk());
}

TEST_F(DiskRoomTest, FullFollowerHelpsToElectALeaderThatServesReads) {
  SetRoom(Other(1), Room::kNone);
  Settle();
  cluster_.Propose(leader_, "put");
  Settle();
  cluster_.Crash(leader_);
  cluster_.Pass(Seconds(5));
  const uint32_t next = cluster_.ElectAny();
  ASSERT_NE(next, 0u);
  cluster_.Read(next, 7);
  Settle();
  EXPECT_THAT(cluster_.Granted(next), SizeIs(1));
}

TEST_F(DiskRoomTest, WithoutAQuorumWithRoomOnlyWhatFreesItIsProposed) {
  SetRoom(Other(1), Room::kToFree, 7);
  SetRoom(Other(2), Room::kToFree, 8);
  Settle();
  EXPECT_EQ(Propose("put", Room::kForAll), ProposeResult::kDiskFull);
  const std::optional<FullDisk> full = cluster_.replica(leader_).FindFullDisk(Room::kForAll);
  ASSERT_TRUE(full.has_value());
  EXPECT_EQ(full->node, NodeId(Other(2))) << "the one that lacks most";
  EXPECT_EQ(full->disk.missing_bytes, 8u);
  EXPECT_EQ(full->disk.directory, "data");
  EXPECT_EQ(Propose("delete", Room::kToFree), ProposeResult::kQueued);

  SetRoom(Other(1), Room::kForAll);
  Settle();
  EXPECT_EQ(Propose("put", Room::kForAll), ProposeResult::kQueued);
}

TEST(SlowStoreTest, WhoCannotKeepUpTakesNoMoreThanMemoryHolds) {
  // It hears between two writes that the first is chosen: such a slot is otherwise always taken, or else fetched.
  ReplicaCluster cluster(3, {}, {.heartbeat = Milliseconds(10), .tail_bytes_max = 1000, .window_bytes_max = 1000});
  const uint32_t leader = cluster.ElectAny();
  const uint32_t slow = leader % 3 + 1;
  cluster.HoldEntries(slow);
  for (int i = 0; i < 15; ++i) {
    ASSERT_EQ(cluster.Propose(leader, StrCat(i, std::string(300, '.'))), ProposeResult::kQueued);
    cluster.Pass(Milliseconds(25));
  }
  EXPECT_LT(cluster.replica(slow).chosen_index(), Slot(12));
  EXPECT_THAT(cluster.Applied(leader), SizeIs(15)) << "nobody waits for it";
  cluster.ReleaseEntries(slow);
  cluster.Pass(Seconds(1));
  EXPECT_EQ(cluster.Applied(slow), cluster.Applied(leader));
}

TEST_F(DiskRoomTest, OnTheSecondHalfOfTheReserveNothingNewIsAccepted) {
  SetRoom(Other(1), Room::kNone);
  cluster_.Crash(Other(2));
  Settle();
  cluster_.Pass(Seconds(1));
  EXPECT_EQ(Propose("delete", Room::kToFree), ProposeResult::kDiskFull) << "the dead one's room is of no use";
  EXPECT_EQ(cluster_.replica(leader_).role(), Role::kLeader) << "reads go on";
}

TEST_F(DiskRoomTest, WhatIsProposedBeforeTheLeaderKnowsGetsNoVote) {
  SetRoom(Other(1), Room::kNone);
  SetRoom(Other(2), Room::kNone);
  cluster_.Propose(leader_, "put");
  Settle();
  EXPECT_THAT(cluster_.Applied(leader_), IsEmpty());
  SetRoom(Other(1), Room::kForAll);
  Settle();
  EXPECT_THAT(cluster_.Applied(leader_), ElementsAre("put"));
}

TEST_F(DiskRoomTest, ANewLeaderFinishesWhatWasBegunOnFullDisks) {
  cluster_.passes = [&](const Envelope& envelope) {
    return std::holds_alternative<Accept>(envelope.message) || envelope.to != NodeId(leader_);
  };
  cluster_.Propose(leader_, "put");
  cluster_.DeliverAll();
  cluster_.Crash(leader_);
  cluster_.LoseNothing();
  for (const uint32_t steps : {1, 2}) SetRoom(Other(steps), Room::kNone);
  const uint32_t next = cluster_.ElectAny();
  ASSERT_NE(next, 0u);
  cluster_.Read(next, 7);
  Settle();
  EXPECT_THAT(cluster_.Applied(next), ElementsAre("put"));
  EXPECT_THAT(cluster_.Granted(next), testing::SizeIs(1));
}

TEST_F(DiskRoomTest, ALeaderShortOfRoomHandsOverToOneThatIsNot) {
  SetRoom(leader_, Room::kToFree);
  Settle();
  const uint32_t next = cluster_.replica(leader_).leader().value();
  EXPECT_NE(next, leader_);
  EXPECT_EQ(cluster_.Propose(next, "put"), ProposeResult::kQueued);
}

TEST_F(DiskRoomTest, ALeaderStaysWhereTheOthersWithRoomAreNoQuorum) {
  SetRoom(leader_, Room::kToFree);
  SetRoom(Other(1), Room::kToFree);
  Settle();
  EXPECT_EQ(cluster_.replica(leader_).role(), Role::kLeader);
}

}  // namespace
}  // namespace decree::paxos
