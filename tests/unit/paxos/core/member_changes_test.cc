// Members come, go and take each other's place while the cluster works (rule 9).

#include <algorithm>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/support/replica_cluster.h"

namespace decree::paxos {
namespace {

using check::ReplicaCluster;
using testing::Contains;
using testing::HasSubstr;
using testing::SizeIs;

// Three voters, and two nodes that belong to nobody yet.
class MemberChangesTest : public testing::Test {
 protected:
  MemberChangesTest() : cluster_(5, PipeliningVoters(3), {.slots_in_flight_max = 4, .distant_from = {}}) {
    leader_ = cluster_.ElectAny();
    CHECK_NE(leader_, 0u);
    Write("first");
  }

  void Write(const std::string& command) {
    ASSERT_EQ(cluster_.Propose(leader_, command), ProposeResult::kQueued);
    cluster_.Pass(Milliseconds(200));
  }
  static AddLearner Newcomer(uint32_t node) {
    return {.incarnation = Self(node).incarnation,
            .peer_address = StrCat("n", node, ":1"),
            .client_address = StrCat("n", node, ":2"),
            .speaks = kSpokenLevel};
  }
  // Another of the first three than the leader.
  uint32_t Follower() const { return leader_ % 3 + 1; }
  uint32_t OtherFollower() const { return Follower() % 3 + 1; }

  // Asks whoever leads until it is done or refused, as an operator's program does.
  Status Change(const MemberChange& change, bool accepts_risk = false) {
    Status status;
    for (int i = 0; i < 400; ++i) {
      for (uint32_t node = 1; node <= 5; ++node) {
        if (!cluster_.IsAlive(node) || cluster_.replica(node).role() != Role::kLeader) continue;
        leader_ = node;
        status = cluster_.ChangeMembers(node, change, accepts_risk);
        if (!absl::IsUnavailable(status)) return status;
      }
      cluster_.Pass(Milliseconds(20));
    }
    return absl::DeadlineExceededError(StrCat("after 8 s: ", std::string(status.message())));
  }
  std::string TextOf(const MemberChange& change) { return std::string(Change(change).message()); }

  ReplicaCluster cluster_;
  uint32_t leader_;
};

TEST_F(MemberChangesTest, ALearnerCatchesUpAndGetsAVote) {
  ASSERT_TRUE(Change(Newcomer(4)).ok());
  cluster_.Pass(Seconds(1));
  EXPECT_THAT(cluster_.Applied(4), Contains("first"));
  ASSERT_TRUE(Change(PromoteMember{NodeId(4)}).ok());
  for (const uint32_t node : {1, 2, 3, 4}) {
    EXPECT_EQ(cluster_.replica(node).configuration().VoterCount(), 4u) << node;
    EXPECT_EQ(cluster_.replica(node).configuration().q2, 3u) << node;
  }
  // Its vote is needed now, and is there.
  cluster_.Crash(Follower());
  cluster_.Pass(Seconds(1));
  Write("second");
  EXPECT_THAT(cluster_.Applied(4), Contains("second"));
}

TEST_F(MemberChangesTest, ADeadMemberIsReplacedByOneEntry) {
  const uint32_t dead = Follower();
  cluster_.Crash(dead);
  cluster_.Pass(Seconds(1));
  ASSERT_TRUE(Change(Newcomer(4)).ok());
  cluster_.Pass(Seconds(1));
  ASSERT_TRUE(Change(ReplaceMember{.node = NodeId(dead), .by = NodeId(4)}).ok());
  cluster_.Crash(OtherFollower());
  cluster_.Pass(Seconds(1));
  Write("second");
  EXPECT_THAT(cluster_.Applied(4), Contains("second"));
}

TEST_F(MemberChangesTest, ALeaderThatIsToGoHandsOverFirst) {
  const uint32_t old = leader_;
  ASSERT_TRUE(Change(Newcomer(4)).ok());
  cluster_.Pass(Seconds(1));
  ASSERT_TRUE(Change(ReplaceMember{.node = NodeId(old), .by = NodeId(4)}).ok());
  EXPECT_NE(leader_, old);
  EXPECT_EQ(cluster_.replica(old).role(), Role::kFollower);
  Write("second");
  EXPECT_THAT(cluster_.Applied(4), Contains("second"));
}

TEST_F(MemberChangesTest, ARemovedNodeHearsItAtOnce) {
  const uint32_t gone = Follower();
  while (cluster_.replica(leader_).configuration().IsVoter(NodeId(gone))) {
    static_cast<void>(cluster_.ChangeMembers(leader_, RemoveMember{NodeId(gone)}, true));
    cluster_.Pass(Milliseconds(1));
  }
  cluster_.Pass(Milliseconds(20));
  EXPECT_TRUE(cluster_.replica(gone).has_left());
  EXPECT_EQ(cluster_.replica(gone).leader(), NodeId(leader_));
  cluster_.Read(gone, 7);
  // Node 5 never was a member, and is not heard.
  cluster_.ClearTrace();
  cluster_.Inject(leader_, From(5, leader_, ReadIndexRequest{.request = 8}));
  cluster_.Pass(Milliseconds(20));
  EXPECT_THAT(cluster_.Granted(gone), SizeIs(1)) << "it still reads for its clients";
  for (const Envelope& sent : cluster_.trace()) {
    EXPECT_FALSE(sent.to == NodeId(5) && std::holds_alternative<ReadIndexAnswer>(sent.message));
  }
}

TEST_F(MemberChangesTest, ARemovedNodeLearnsItAndDisturbsNobody) {
  const uint32_t gone = Follower();
  ASSERT_TRUE(Change(RemoveMember{NodeId(gone)}, true).ok());
  const Ballot ballot = cluster_.replica(leader_).ballot();
  cluster_.Pass(Seconds(5));
  EXPECT_TRUE(cluster_.replica(gone).is_removed());
  EXPECT_EQ(cluster_.replica(leader_).ballot(), ballot);
  EXPECT_EQ(cluster_.replica(leader_).role(), Role::kLeader);
  EXPECT_FALSE(cluster_.replica(leader_).is_removed());
}

TEST_F(MemberChangesTest, OneThatWasAwayWhenItWasRemovedLearnsItToo) {
  const uint32_t gone = Follower();
  cluster_.Crash(gone);
  cluster_.Pass(Seconds(1));
  ASSERT_TRUE(Change(RemoveMember{NodeId(gone)}, true).ok());
  const Ballot ballot = cluster_.replica(leader_).ballot();
  cluster_.Restart(gone);
  cluster_.Pass(Seconds(5));
  EXPECT_TRUE(cluster_.replica(gone).is_removed());
  EXPECT_EQ(cluster_.replica(leader_).ballot(), ballot);
}

// All that its successor's address lets through is what it says itself.
TEST_F(MemberChangesTest, OneThatIsNotReachedIsToldWhenItComes) {
  const uint32_t gone = Follower();
  cluster_.Crash(gone);
  cluster_.Pass(Seconds(1));
  const auto refusal = [&] {
    return cluster_.replica(leader_).WhyRefused(NodeId(gone), Life(9)).value_or(Rejection()).text;
  };
  EXPECT_EQ(refusal(), "");
  ASSERT_TRUE(Change(RemoveMember{NodeId(gone)}, true).ok());
  Write("after");
  cluster_.Pass(Seconds(30));
  EXPECT_EQ(refusal(), "") << "it may still serve the clients that it has";
  cluster_.Pass(Seconds(60));
  EXPECT_THAT(refusal(), HasSubstr("was removed from the cluster"));
  EXPECT_FALSE(cluster_.replica(leader_).WhyRefused(NodeId(4), Life(9)).has_value())
      << "a newcomer of whom it has not heard yet";
}

// Before that a later leader could still take the old members for the present ones.
TEST_F(MemberChangesTest, OneIsSentAwayOnlyWhenItsRemovalIsSettled) {
  const uint32_t gone = Follower();
  cluster_.Crash(gone);
  cluster_.Pass(Seconds(1));
  EXPECT_TRUE(absl::IsUnavailable(cluster_.ChangeMembers(leader_, RemoveMember{NodeId(gone)}, true)));
  cluster_.Pass(Seconds(90));
  const auto refusal = [&] {
    return cluster_.replica(leader_).WhyRefused(NodeId(gone), Life(9)).value_or(Rejection()).text;
  };
  ASSERT_TRUE(cluster_.replica(leader_).configuration().IsFormer(NodeId(gone)));
  EXPECT_EQ(refusal(), "") << "no later slot is chosen yet";
  Write("after");
  EXPECT_THAT(refusal(), HasSubstr("was removed from the cluster"));
}

TEST_F(MemberChangesTest, NothingIsReadUnderALeaseNorProposedUntilItIsDecided) {
  ASSERT_GT(cluster_.replica(leader_).LeaseLeft(cluster_.now()), Duration::zero());
  cluster_.passes = [](const Envelope& it) { return !std::holds_alternative<Accepted>(it.message); };
  EXPECT_TRUE(absl::IsUnavailable(cluster_.ChangeMembers(leader_, Newcomer(4), false)));
  EXPECT_EQ(cluster_.replica(leader_).LeaseLeft(cluster_.now()), Duration::zero());
  const Slot before = cluster_.replica(leader_).chosen_index();
  cluster_.Read(leader_, 1);
  ASSERT_EQ(cluster_.Propose(leader_, "second"), ProposeResult::kQueued);
  cluster_.Pass(Milliseconds(50));
  EXPECT_THAT(cluster_.Granted(leader_), SizeIs(0));
  EXPECT_EQ(cluster_.replica(leader_).proposer().slots_in_flight(), 1u);
  cluster_.LoseNothing();
  cluster_.Pass(Milliseconds(200));
  EXPECT_THAT(cluster_.Granted(leader_), SizeIs(1));
  EXPECT_GT(cluster_.replica(leader_).chosen_index(), before.Next());
  EXPECT_THAT(cluster_.Applied(leader_), Contains("second"));
}

TEST_F(MemberChangesTest, ItIsNotDoneBeforeALaterSlotIsChosen) {
  EXPECT_TRUE(absl::IsUnavailable(cluster_.ChangeMembers(leader_, Newcomer(4), false)));
  cluster_.Pass(Milliseconds(200));
  ASSERT_NE(cluster_.replica(leader_).configuration().Find(NodeId(4)), nullptr);
  // The others write the later slot, and know of the change, but nobody hears of their votes.
  cluster_.passes = [](const Envelope& it) { return !std::holds_alternative<Accepted>(it.message); };
  for (int i = 0; i < 3; ++i) {
    EXPECT_TRUE(absl::IsUnavailable(cluster_.ChangeMembers(leader_, Newcomer(4), false)));
    cluster_.Pass(Seconds(1));
  }
  cluster_.LoseNothing();
  EXPECT_TRUE(Change(Newcomer(4)).ok());
}

TEST_F(MemberChangesTest, ItIsNotDoneBeforeAQuorumHasSaidThatItKnows) {
  cluster_.passes = [](const Envelope& it) { return !std::holds_alternative<StateReport>(it.message); };
  for (int i = 0; i < 30; ++i) {
    EXPECT_TRUE(absl::IsUnavailable(cluster_.ChangeMembers(leader_, Newcomer(4), false)));
    cluster_.Pass(Milliseconds(100));
  }
  ASSERT_NE(cluster_.replica(leader_).configuration().Find(NodeId(4)), nullptr);
  cluster_.LoseNothing();
  EXPECT_TRUE(Change(Newcomer(4)).ok());
}

TEST_F(MemberChangesTest, WhoIsNoMemberGetsNoPromise) {
  const uint32_t voter = Follower();
  const Ballot before = cluster_.replica(voter).promised();
  cluster_.Crash(leader_);
  cluster_.Pass(Milliseconds(500));
  cluster_.Inject(voter, From(5, voter, Prepare{.ballot = B(before.round + 5, 5), .position = {Slot(1)}}));
  EXPECT_NE(cluster_.replica(voter).promised().node, NodeId(5));
}

TEST_F(MemberChangesTest, ProposesAChangeOnlyAfterAllEarlierSlotsAreChosen) {
  const Slot open = cluster_.replica(leader_).chosen_index().Next();
  cluster_.passes = [open](const Envelope& it) {
    const auto* const accepted = std::get_if<Accepted>(&it.message);
    return accepted == nullptr || std::count(accepted->slots.begin(), accepted->slots.end(), open) == 0;
  };
  ASSERT_EQ(cluster_.Propose(leader_, "before"), ProposeResult::kQueued);
  cluster_.Pass(Milliseconds(1));
  EXPECT_TRUE(absl::IsUnavailable(cluster_.ChangeMembers(leader_, Newcomer(4), false)));
  ASSERT_EQ(cluster_.Propose(leader_, "after"), ProposeResult::kQueued);
  cluster_.Pass(Milliseconds(20));
  EXPECT_EQ(cluster_.replica(leader_).acceptor().last_slot(), open);
  cluster_.LoseNothing();
  cluster_.Pass(Seconds(1));
  EXPECT_THAT(cluster_.Applied(leader_), testing::IsSupersetOf({"before", "configuration", "after"}));
}

TEST_F(MemberChangesTest, NewLeaderWaitsForAllMembersBeforeItRejectsAChangeAsRisky) {
  ASSERT_TRUE(Change(Newcomer(4)).ok());
  cluster_.Pass(Seconds(1));
  const uint32_t heir = Follower();
  cluster_.passes = [](const Envelope& it) {
    return it.from != NodeId(4) || !std::holds_alternative<HeartbeatAck>(it.message);
  };
  ASSERT_EQ(cluster_.Transfer(leader_, NodeId(heir)), TransferResult::kBegun);
  cluster_.Pass(Milliseconds(20));
  ASSERT_EQ(cluster_.replica(heir).role(), Role::kLeader);
  EXPECT_TRUE(absl::IsUnavailable(cluster_.ChangeMembers(heir, PromoteMember{NodeId(4)}, false)));
  cluster_.Pass(Seconds(3));
  EXPECT_TRUE(absl::IsFailedPrecondition(cluster_.ChangeMembers(heir, PromoteMember{NodeId(4)}, false)));
}

// The leader knows that node 4 has taken another's place, and dies before it can say so. The two that are left make a
// quorum, but each has a configuration of its own.
TEST_F(MemberChangesTest, TwoThatDoNotKnowEachOtherGoOn) {
  const uint32_t old = leader_;
  const uint32_t left = Follower();
  const uint32_t gone = OtherFollower();
  ASSERT_TRUE(Change(Newcomer(4)).ok());
  cluster_.Pass(Seconds(1));
  // What it decides with the one that goes, the other hears nothing of.
  cluster_.passes = [=](const Envelope& it) { return it.to != NodeId(left) || it.from != NodeId(old); };
  EXPECT_TRUE(
      absl::IsUnavailable(cluster_.ChangeMembers(old, ReplaceMember{.node = NodeId(gone), .by = NodeId(4)}, false)));
  for (int i = 0; i < 300 && !cluster_.replica(4).configuration().IsVoter(NodeId(4)); ++i)
    cluster_.Pass(Milliseconds(1));
  ASSERT_TRUE(cluster_.replica(4).configuration().IsVoter(NodeId(4)));
  ASSERT_FALSE(cluster_.replica(left).configuration().IsVoter(NodeId(4)));
  cluster_.Crash(old);
  cluster_.Crash(gone);
  cluster_.LoseNothing();
  leader_ = cluster_.ElectAny();
  ASSERT_NE(leader_, 0u);
  Write("second");
  EXPECT_THAT(cluster_.Applied(4), Contains("second"));
  EXPECT_THAT(cluster_.Applied(left), Contains("second"));
}

TEST_F(MemberChangesTest, WhatWouldStopTheClusterIsRefused) {
  EXPECT_THAT(TextOf(PromoteMember{NodeId(4)}), HasSubstr("the cluster has never had a member n4"));
  EXPECT_THAT(TextOf(RemoveMember{NodeId(Follower())}),
              AllOf(HasSubstr("would tolerate no failure: a quorum would need 2 of 2 voters"),
                    HasSubstr("Add a member first")));
  ASSERT_TRUE(Change(Newcomer(4)).ok());
  EXPECT_THAT(TextOf(RemoveMember{NodeId(Follower())}), HasSubstr("Wait until n4 is a voting member"));
  cluster_.Crash(4);
  cluster_.Pass(Seconds(2));
  EXPECT_THAT(TextOf(PromoteMember{NodeId(4)}), HasSubstr("n4 is unreachable or has not caught up yet"));
  const uint32_t dead = Follower();
  cluster_.Crash(dead);
  cluster_.Pass(Seconds(2));
  EXPECT_THAT(
      TextOf(RemoveMember{NodeId(OtherFollower())}),
      HasSubstr(StrCat(
          "the change would stop the cluster: a quorum would need 2 of 2 voters, and only 1 are available. First start "
          "or replace n",
          dead)));
}

}  // namespace
}  // namespace decree::paxos
