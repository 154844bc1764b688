#include "rpc/service/admin/member_changes.h"

#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "rpc/service/admin/promotion.h"
#include "tests/unit/rpc/served_node.h"

namespace decree::rpc {
namespace {

using grpc::StatusCode;
using paxos::NodeId;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class MemberChangesTest : public testing::Test {
 protected:
  explicit MemberChangesTest(uint32_t members = 1) : node_(members) {}

  Caller::Call& Begin(const v1::ChangeMembersRequest& request, Duration time = Seconds(20)) {
    return client_.Send("/decree.v1.Admin/ChangeMembers", request, time);
  }
  Caller::Answer<v1::ChangeMembersResponse> Change(const v1::ChangeMembersRequest& request) {
    return client_.AnswerTo<v1::ChangeMembersResponse>(Begin(request));
  }
  static v1::ChangeMembersRequest Add(uint64_t incarnation = 99) {
    v1::ChangeMembersRequest request;
    request.mutable_add()->set_incarnation(incarnation);
    request.mutable_add()->set_peer_address("new:1");
    request.mutable_add()->set_client_address("new:2");
    return request;
  }
  static std::vector<uint32_t> IdsOf(const v1::ChangeMembersResponse& response) {
    std::vector<uint32_t> ids;
    for (const v1::Member& member : response.members()) ids.push_back(member.id());
    return ids;
  }

  ServedNode node_;
  Caller client_{node_.loop(), node_.address(), [this] { node_.Turn(); }};
};

TEST_F(MemberChangesTest, ANewMemberLearnsAllThatItMustKnow) {
  node_.AwaitLeadership();
  const v1::ChangeMembersResponse added = Change(Add()).response;
  EXPECT_THAT(IdsOf(added), ElementsAre(1, 2));
  EXPECT_EQ(added.node(), 2u);
  EXPECT_EQ(added.cluster(), "test");
  EXPECT_EQ(*paxos::Configuration::Decode(added.founding()), paxos::Voters(1));
  const paxos::Configuration now = *paxos::Configuration::Decode(added.configuration());
  EXPECT_EQ(now, node_.node().replica().configuration());
  EXPECT_FALSE(now.IsVoter(NodeId(2)));
  EXPECT_TRUE(node_.node().replica().IsConfigurationSettled());
  EXPECT_EQ(Change(Add()).response.node(), 2u) << "the same member was asked for again";
}

TEST_F(MemberChangesTest, ADryRunChangesNothing) {
  node_.AwaitLeadership();
  v1::ChangeMembersRequest request = Add();
  request.set_dry_run(true);
  EXPECT_THAT(IdsOf(Change(request).response), ElementsAre(1, 2));
  EXPECT_EQ(node_.node().replica().configuration(), paxos::Voters(1));
}

TEST_F(MemberChangesTest, WhatCannotBeIsRefused) {
  node_.AwaitLeadership();
  const auto nothing = Change({});
  EXPECT_EQ(nothing.status.error_code(), StatusCode::INVALID_ARGUMENT);
  v1::ChangeMembersRequest nowhere = Add();
  nowhere.mutable_add()->set_client_address("new");
  EXPECT_THAT(Change(nowhere).status.error_message(), HasSubstr("the client address: "));
  v1::ChangeMembersRequest last;
  last.mutable_remove()->set_node(1);
  for (const bool is_dry : {true, false}) {
    last.set_dry_run(is_dry);
    const auto refused = Change(last);
    EXPECT_EQ(refused.status.error_code(), StatusCode::FAILED_PRECONDITION);
    EXPECT_THAT(refused.status.error_message(), HasSubstr("n1 is the only voting member"));
  }
}

// The one that joins is this node itself, as far as the object can tell.
TEST_F(MemberChangesTest, ANodeThatHasJoinedAsksForItsVoteUntilItIsThere) {
  node_.AwaitLeadership();
  const v1::ChangeMembersResponse added = Change(Add()).response;
  paxos::LogIdentity identity{.cluster = "test",
                              .node = NodeId(2),
                              .incarnation = paxos::Incarnation(99),
                              .founding = paxos::Voters(1),
                              .joined = *paxos::Configuration::Decode(added.configuration())};
  Promotion promotion(node_.loop(), node_.node().replica(), identity, node_.changes());
  node_.TurnUntil([&] { return promotion.Problems()[0].find("not caught up") != std::string::npos; });
  identity.joined.reset();
  EXPECT_THAT(promotion.Problems(), IsEmpty()) << "a learner from the start has no vote to ask for";
}

// While it catches up it meets members from before its time.
TEST_F(MemberChangesTest, ANodeThatHasJoinedAsksEvenIfItIsNoMemberYet) {
  node_.AwaitLeadership();
  const paxos::LogIdentity identity{
      .cluster = "test",
      .node = NodeId(2),
      .incarnation = paxos::Incarnation(99),
      .founding = paxos::Voters(1),
      .joined = *After(
          paxos::AddLearner{.incarnation = paxos::Incarnation(99), .peer_address = "new:1", .client_address = "new:2"},
          paxos::Voters(1))};
  const Promotion promotion(node_.loop(), node_.node().replica(), identity, node_.changes());
  for (int i = 0; i < 10; ++i) node_.Turn();
  ASSERT_TRUE(Change(Add()).status.ok());
  node_.TurnUntil([&] { return promotion.Problems()[0].find("not caught up") != std::string::npos; });
}

class MemberChangesOfThreeTest : public MemberChangesTest {
 protected:
  MemberChangesOfThreeTest() : MemberChangesTest(3) {}
};

TEST_F(MemberChangesOfThreeTest, WithoutALeaderTheTimeRunsOut) {
  // The node's clock runs fast, so its response comes long before the client's own deadline.
  Caller client(node_.loop(), node_.address(), [this] {
    node_.Pass(Milliseconds(200));
    node_.Turn();
  });
  const auto late =
      client.AnswerTo<v1::ChangeMembersResponse>(client.Send("/decree.v1.Admin/ChangeMembers", Add(), Seconds(20)));
  EXPECT_EQ(late.status.error_code(), StatusCode::UNAVAILABLE);
}

}  // namespace
}  // namespace decree::rpc
