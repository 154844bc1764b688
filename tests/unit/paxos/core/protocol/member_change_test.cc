#include "paxos/core/protocol/member_change.h"

#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/support/core_fixture.h"

namespace decree::paxos {
namespace {

using testing::HasSubstr;

// "1 2 3 4? q1=2 q2=2 next=5", with a question mark after a learner.
std::string Describe(const StatusOr<Configuration>& configuration) {
  if (!configuration.ok()) return std::string(configuration.status().message());
  std::string text;
  for (const Member& member : configuration->members) text += StrCat(member.id.value(), member.voter ? " " : "? ");
  return text + StrCat("q1=", configuration->q1, " q2=", configuration->q2, " next=", configuration->NextId().value());
}

AddLearner Newcomer(uint64_t incarnation = 99, const std::string& host = "new") {
  return {.incarnation = Incarnation(incarnation), .peer_address = host + ":1", .client_address = host + ":2"};
}

Configuration WithLearner() { return *After(Newcomer(), Voters(3)); }

TEST(MemberChangeTest, AnIdIsNeverGivenTwice) {
  const Configuration four = WithLearner();
  EXPECT_EQ(Describe(four), "1 2 3 4? q1=2 q2=2 next=5");
  const StatusOr<Configuration> three = After(RemoveMember{NodeId(4)}, four);
  EXPECT_EQ(Describe(three), "1 2 3 q1=2 q2=2 next=5");
  EXPECT_EQ(Describe(After(Newcomer(100), *three)), "1 2 3 5? q1=2 q2=2 next=6");
  const StatusOr<Configuration> two = After(RemoveMember{NodeId(3)}, Voters(3));
  EXPECT_EQ(Describe(two), "1 2 q1=2 q2=2 next=4") << "the founding record does not say so";
  EXPECT_EQ(*Configuration::Decode(two->Encode()), *two);
}

TEST(MemberChangeTest, QuorumsFollowTheVoters) {
  EXPECT_EQ(Describe(After(PromoteMember{NodeId(4)}, WithLearner())), "1 2 3 4 q1=3 q2=3 next=5");
  EXPECT_EQ(Describe(After(ReplaceMember{.node = NodeId(2), .by = NodeId(4)}, WithLearner())),
            "1 3 4 q1=2 q2=2 next=5");
  Configuration flexible = Voters(5);
  flexible.q1 = 4;
  flexible.q2 = 2;
  EXPECT_EQ(Describe(After(RemoveMember{NodeId(5)}, flexible)), "1 2 3 4 q1=3 q2=2 next=6");
}

TEST(MemberChangeTest, WhatIsDoneAlreadyChangesNothing) {
  const Configuration learner = WithLearner();
  EXPECT_EQ(*After(Newcomer(), learner), learner);
  EXPECT_EQ(*After(PromoteMember{NodeId(1)}, learner), learner);
  const Configuration replaced = *After(ReplaceMember{.node = NodeId(2), .by = NodeId(4)}, learner);
  EXPECT_EQ(*After(ReplaceMember{.node = NodeId(2), .by = NodeId(4)}, replaced), replaced);
  EXPECT_EQ(*After(RemoveMember{NodeId(2)}, replaced), replaced);
  EXPECT_EQ(*After(MoveMember{.node = NodeId(1), .peer_address = "", .client_address = ""}, learner), learner);
}

TEST(MemberChangeTest, AMemberMoves) {
  const Configuration moved =
      *After(MoveMember{.node = NodeId(2), .peer_address = "b:1", .client_address = ""}, Voters(3));
  EXPECT_EQ(moved.Find(NodeId(2))->peer_address, "b:1");
  EXPECT_EQ(moved.Find(NodeId(2))->client_address, Voters(3).Find(NodeId(2))->client_address);
}

TEST(MemberChangeTest, WhoeverReplacesAMemberMayHaveItsAddresses) {
  const Member lost = *Voters(3).Find(NodeId(2));
  AddLearner add{.incarnation = Incarnation(9),
                 .peer_address = lost.peer_address,
                 .client_address = lost.client_address,
                 .replaces = NodeId(3)};
  EXPECT_THAT(Describe(After(add, Voters(3))), HasSubstr("n4 and n2 would have the same address"));
  add.replaces = NodeId(2);
  const Configuration both = *After(add, Voters(3));
  EXPECT_EQ(Describe(both), "1 2 3 4? q1=2 q2=2 next=5");
  EXPECT_EQ(Describe(After(PromoteMember{NodeId(4)}, both)), "1 2 3 4 q1=3 q2=3 next=5") << "who moved is asked";
  EXPECT_EQ(Describe(After(ReplaceMember{.node = NodeId(2), .by = NodeId(4)}, both)), "1 3 4 q1=2 q2=2 next=5");
  add = Newcomer();
  add.replaces = NodeId(9);
  EXPECT_EQ(Describe(After(add, Voters(3))), "the cluster has never had a member n9");
}

TEST(MemberChangeTest, AMemberIsReplacedOnce) {
  Configuration members = Voters(3);
  for (const uint64_t incarnation : {71, 72}) {
    AddLearner add = Newcomer(incarnation, StrCat("new", incarnation));
    add.replaces = NodeId(2);
    members = *After(add, members);
  }
  members = *After(ReplaceMember{.node = NodeId(2), .by = NodeId(4)}, members);
  EXPECT_TRUE(After(ReplaceMember{.node = NodeId(2), .by = NodeId(4)}, members).ok()) << "it may be asked for again";
  EXPECT_THAT(Describe(After(ReplaceMember{.node = NodeId(2), .by = NodeId(5)}, members)),
              HasSubstr("n2 is no longer a member, so n5 cannot replace it"));
  AddLearner late = Newcomer(73, "late");
  late.replaces = NodeId(2);
  EXPECT_THAT(Describe(After(late, members)), HasSubstr("leave out `--replace`"));
}

TEST(MemberChangeTest, SaysWhatCannotBe) {
  EXPECT_EQ(Describe(After(PromoteMember{NodeId(4)}, Voters(3))), "the cluster has never had a member n4");
  const Configuration two = *After(RemoveMember{NodeId(3)}, Voters(3));
  EXPECT_THAT(Describe(After(PromoteMember{NodeId(3)}, two)), HasSubstr("n3 was removed from the cluster"));
  EXPECT_THAT(Describe(After(RemoveMember{NodeId(1)}, Voters(1))), HasSubstr("n1 is the only voting member"));
  EXPECT_THAT(Describe(After(ReplaceMember{.node = NodeId(1), .by = NodeId(2)}, Voters(3))),
              HasSubstr("n2 is already a voting member"));
  EXPECT_THAT(Describe(After(ReplaceMember{.node = NodeId(4), .by = NodeId(4)}, WithLearner())),
              HasSubstr("cannot replace itself"));
  EXPECT_THAT(Describe(After(Newcomer(100), WithLearner())), HasSubstr("n5 and n4 would have the same address, new:1"));
  EXPECT_THAT(
      Describe(After(AddLearner{.incarnation = Incarnation(7), .peer_address = "", .client_address = ""}, Voters(3))),
      HasSubstr("needs a peer and a client address"));
  EXPECT_THAT(
      Describe(After(AddLearner{.incarnation = Incarnation(7), .peer_address = "new:1", .client_address = "new:1"},
                     Voters(3))),
      HasSubstr("new:1 cannot be both the client address and the peer address"));
  EXPECT_THAT(
      Describe(After(MoveMember{.node = NodeId(1), .peer_address = {}, .client_address = "n2:1"}, WithLearner())),
      HasSubstr("would have the same address, n2:1"));
}

}  // namespace
}  // namespace decree::paxos
