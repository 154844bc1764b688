#include "rpc/service/admin/admin_service.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "grpc/health/v1/health.pb.h"
#include "tests/unit/rpc/served_node.h"

namespace decree::rpc {
namespace {

using grpc::StatusCode;
using testing::Contains;
using testing::HasSubstr;

class AdminServiceTest : public testing::Test {
 protected:
  explicit AdminServiceTest(uint32_t members = 1) : node_(members) {}

  v1::NodeStatusResponse NodeStatus() {
    return client_
        .AnswerTo<v1::NodeStatusResponse>(client_.Send("/decree.v1.Admin/NodeStatus", v1::NodeStatusRequest()))
        .response;
  }
  Caller::Call& BeginTransfer(uint32_t heir) {
    v1::TransferLeadershipRequest request;
    request.set_heir(heir);
    return client_.Send("/decree.v1.Admin/TransferLeadership", request);
  }
  Caller::Answer<v1::TransferLeadershipResponse> Transfer(uint32_t heir) {
    return client_.AnswerTo<v1::TransferLeadershipResponse>(BeginTransfer(heir));
  }

  ServedNode node_;
  Caller client_{node_.loop(), node_.address(), [this] { node_.Turn(); }};
};

TEST_F(AdminServiceTest, StatusTellsOfTheNodeAndOfWhatIsWrong) {
  node_.AwaitLeadership();
  node_.problems = [] { return NodeProblems{{v1::Problem::CODE_DISK_SPACE, "the roof leaks"}}; };
  const v1::NodeStatusResponse status = NodeStatus();
  EXPECT_EQ(status.cluster(), "test");
  EXPECT_EQ(status.node(), 1u);
  EXPECT_EQ(status.leader(), 1u);
  EXPECT_EQ(status.role(), "leader");
  EXPECT_EQ(status.lease_state(), "held");
  EXPECT_EQ(status.members_size(), 1);
  EXPECT_EQ(status.members(0).client_address(), paxos::Voters(1).members[0].client_address);
  EXPECT_EQ(status.peers_connected(), 2u);
  EXPECT_EQ(status.client_connections(), 7u);
  EXPECT_EQ(status.chosen_index(), node_.node().replica().chosen_index().value());
  EXPECT_EQ(status.applied_index(), status.chosen_index());
  EXPECT_THAT(status.problems(), Contains(testing::Property(&v1::Problem::text, "the roof leaks")));
  EXPECT_THAT(status.problems(), Contains(testing::Property(&v1::Problem::code, v1::Problem::CODE_DISK_SPACE)));
  EXPECT_TRUE(status.is_serving());
}

// Each holds some kilobytes until it has left.
TEST_F(AdminServiceTest, StatusesWaitForRoom) {
  Budget::Holder others(node_.answers(), "127.0.0.1", [] { return "others"; });
  const size_t all = 38 << 20;  // this client may hold no more
  const Budget::Piece held = others.Charge(all);
  size_t held_max = 0;
  node_.problems = [&] {
    held_max = std::max(held_max, node_.answers().held());
    return NodeProblems{{.text = std::string(4000, 'p')}};
  };
  std::vector<Caller::Call*> calls;
  for (int i = 0; i < 64; ++i) calls.push_back(&client_.Begin("/decree.v1.Admin/NodeStatus"));
  for (Caller::Call* const call : calls) {
    node_.TurnUntil([&] { return call->begun.is_set(); });
  }
  for (Caller::Call* const call : calls) {
    call->stream->WriteLast(client_.Bytes(v1::NodeStatusRequest()), {}, node_.loop().Tag(call->sent));
  }
  for (Caller::Call* const call : calls) {
    node_.TurnUntil([&] { return call->sent.is_set(); });
    EXPECT_TRUE(client_.AnswerTo<v1::NodeStatusResponse>(*call).status.ok());
  }
  EXPECT_GT(held_max, all);
  EXPECT_LT(held_max, all + (32 << 10));
}

// Nobody counts what they hold.
TEST_F(AdminServiceTest, RequestsAreSmall) {
  v1::NodeStatusRequest request;
  request.GetReflection()->MutableUnknownFields(&request)->AddLengthDelimited(99, std::string(5000, 'x'));
  const grpc::Status refused = client_.Status(client_.Send("/decree.v1.Admin/NodeStatus", request));
  EXPECT_EQ(refused.error_code(), StatusCode::INVALID_ARGUMENT);
  EXPECT_THAT(refused.error_message(), HasSubstr("of at most 64 fields and 4096 bytes"));
}

TEST_F(AdminServiceTest, ANodeAloneHasNobodyToHandOverTo) {
  node_.AwaitLeadership();
  EXPECT_EQ(Transfer(1).response.leader(), 1u) << "it leads already";
  EXPECT_THAT(Transfer(9).status.error_message(), HasSubstr("n9 is not a voting member"));
  EXPECT_EQ(Transfer(9).status.error_code(), StatusCode::FAILED_PRECONDITION);
  EXPECT_TRUE(node_.node().ReadUnderLease()) << "it leads no more";
}

class AdminOfThreeTest : public AdminServiceTest {
 protected:
  AdminOfThreeTest() : AdminServiceTest(3) {}

  // With the help of n2, which has been heard for a while.
  void Lead() {
    node_.AwaitLeadership([this] { AnswerAsNode2(); });
  }
  void AnswerAsNode2() {
    for (const paxos::Envelope& sent : std::exchange(node_.transport().sent, {})) {
      const auto answer = sent.to == paxos::NodeId(2) ? paxos::YesTo(sent.message) : std::nullopt;
      if (answer.has_value()) node_.node().OnMessage(paxos::From(2, 1, *answer));
    }
  }
};

TEST_F(AdminOfThreeTest, AFollowerNamesTheLeader) {
  node_.Follow(5);
  const auto refused = Transfer(1);
  EXPECT_EQ(refused.status.error_code(), StatusCode::UNAVAILABLE);
  EXPECT_THAT(refused.status.error_message(), HasSubstr("n1 is not the leader"));
  EXPECT_EQ(refused.detail.leader(), 2u);
}

TEST_F(AdminOfThreeTest, AHeirThatIsNotHeardIsRefused) {
  Lead();
  const auto refused = Transfer(3);
  EXPECT_EQ(refused.status.error_code(), StatusCode::FAILED_PRECONDITION);
  EXPECT_THAT(refused.status.error_message(), HasSubstr("n3 has not responded recently"));
  EXPECT_TRUE(node_.node().ReadUnderLease());
}

// The call ends when somebody else leads, and one at a time is enough.
TEST_F(AdminOfThreeTest, ATransferIsAnsweredWhenTheHeirLeads) {
  Lead();
  const uint64_t round = node_.node().replica().ballot().round;
  Caller::Call& call = BeginTransfer(2);
  node_.TurnUntil([this] { return node_.node().replica().leader() == paxos::kNoNode; });
  const auto another = Transfer(2);
  EXPECT_EQ(another.status.error_code(), StatusCode::FAILED_PRECONDITION);
  EXPECT_THAT(another.status.error_message(), HasSubstr("another leadership transfer is in progress"));
  node_.Follow(round + 1);
  const auto answer = client_.AnswerTo<v1::TransferLeadershipResponse>(call);
  EXPECT_TRUE(answer.status.ok()) << answer.status.error_message();
  EXPECT_EQ(answer.response.leader(), 2u);
}

// What is in flight is waited for.
TEST_F(AdminOfThreeTest, WhoeverAsksDuringATransferIsNotSentBackHere) {
  Lead();
  v1::PutRequest put;
  put.set_key("k");
  client_.Send("/decree.v1.KV/Put", put);
  node_.TurnUntil([this] { return node_.admission().requests() == 1; });
  BeginTransfer(2);
  node_.TurnUntil([this] { return node_.node().replica().proposer().is_closed(); });
  node_.is_stuck = true;  // The transfer does not end, however much time passes.
  Caller::Call& call = client_.Send("/decree.v1.KV/Put", put, Seconds(20));
  node_.TurnUntil([this] { return node_.admission().requests() == 2; });
  node_.Pass(Seconds(20));
  const auto refused = client_.AnswerTo<v1::PutResponse>(call);
  node_.is_stuck = false;
  EXPECT_EQ(node_.node().replica().leader(), paxos::NodeId(1)) << "it has not handed over yet";
  EXPECT_EQ(refused.status.error_code(), StatusCode::UNAVAILABLE);
  EXPECT_THAT(refused.status.error_message(), HasSubstr("n1 is transferring leadership"));
  EXPECT_EQ(refused.detail.reason(), v1::ErrorDetail::REASON_ASK_ANOTHER);
  EXPECT_EQ(refused.detail.leader(), 0u);
}

TEST_F(AdminOfThreeTest, AnHeirThatDoesNotStandIsTold) {
  Lead();
  Caller::Call& call = BeginTransfer(2);
  node_.TurnUntil([this] { return node_.node().replica().leader() == paxos::kNoNode; });
  Lead();
  const auto answer = client_.AnswerTo<v1::TransferLeadershipResponse>(call);
  EXPECT_EQ(answer.status.error_code(), StatusCode::FAILED_PRECONDITION);
  EXPECT_THAT(answer.status.error_message(), HasSubstr("no other node took over, and n1 is the leader again"));
}

// Each costs a moment without a leader, and any client may ask.
TEST_F(AdminOfThreeTest, LeadershipIsNotHandedOverAllTheTime) {
  for (int i = 0; i < 3; ++i) {
    Lead();
    Caller::Call& call = BeginTransfer(2);
    node_.TurnUntil([this] { return node_.node().replica().leader() == paxos::kNoNode; });
    Lead();
    client_.AnswerTo<v1::TransferLeadershipResponse>(call);
  }
  const auto refused = Transfer(2);
  EXPECT_EQ(refused.status.error_code(), StatusCode::RESOURCE_EXHAUSTED);
  EXPECT_THAT(refused.status.error_message(), HasSubstr("n1 has transferred leadership 3 times within 15 seconds"));
  EXPECT_TRUE(node_.node().ReadUnderLease()) << "it leads no more";
  node_.Follow(node_.node().replica().ballot().round + 1);
  const auto elsewhere = Transfer(1);
  EXPECT_EQ(elsewhere.status.error_code(), StatusCode::UNAVAILABLE);
  EXPECT_EQ(elsewhere.detail.leader(), 2u);
}

// gRPC would hold whatever follows for as long as nobody reads it.
TEST_F(AdminServiceTest, AHealthWatchTakesOneRequest) {
  const grpc::health::v1::HealthCheckRequest request;
  grpc::health::v1::HealthCheckResponse told;
  Caller::Call& watch = client_.Begin("/grpc.health.v1.Health/Watch", Seconds(10));
  client_.Write(watch, request);
  ASSERT_TRUE(client_.Read(watch, told));
  EXPECT_EQ(told.status(), grpc::health::v1::HealthCheckResponse::SERVING);
  client_.Write(watch, request);
  EXPECT_EQ(client_.Status(watch).error_code(), StatusCode::INVALID_ARGUMENT);
}

TEST_F(AdminServiceTest, ServesTheDeprecatedStatusMethod) {
  node_.AwaitLeadership();
  node_.problems = [] { return NodeProblems{{v1::Problem::CODE_DISK_SPACE, "the roof leaks"}}; };
  const v1::StatusResponse status =
      client_.AnswerTo<v1::StatusResponse>(client_.Send("/decree.v1.Admin/Status", v1::StatusRequest())).response;
  EXPECT_EQ(status.role(), "leader");
  EXPECT_EQ(status.members(0).client_address(), paxos::Voters(1).members[0].client_address);
  EXPECT_THAT(status.problems(), Contains("the roof leaks"));
}

TEST_F(AdminServiceTest, HealthOfTheKvServiceReportsReadiness) {
  using grpc::health::v1::HealthCheckResponse;
  const auto check = [this](const std::string& service) {
    grpc::health::v1::HealthCheckRequest request;
    request.set_service(service);
    return client_.AnswerTo<HealthCheckResponse>(client_.Send("/grpc.health.v1.Health/Check", request))
        .response.status();
  };
  node_.is_stuck = true;
  EXPECT_EQ(check(""), HealthCheckResponse::SERVING);
  EXPECT_EQ(check("decree.v1.KV"), HealthCheckResponse::NOT_SERVING);
  node_.is_stuck = false;
  node_.AwaitLeadership();
  EXPECT_EQ(check("decree.v1.KV"), HealthCheckResponse::SERVING);
}

}  // namespace
}  // namespace decree::rpc
