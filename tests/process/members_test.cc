// Members come, move and go while clients write and read, and no request fails.

#include <signal.h>

#include <algorithm>
#include <memory>
#include <string>

#include <gmock/gmock.h>
#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/server_builder.h>
#include <gtest/gtest.h>

#include "decree/client.h"
#include "tests/process/support/clients.h"
#include "tests/process/support/process_cluster.h"

namespace decree::process {
namespace {

// The exit code of a node that was removed.
constexpr int kRemoved = 3;

// n1 to n3, and machines that have not joined yet.
class MembersTest : public testing::Test {
 protected:
  void AddMachines(int count) {
    cluster_.AwaitLeader();
    for (int i = 0; i < count; ++i) cluster_.AddSpare();
    observer_ = cluster_.NewClient(Seconds(20));
    clients_ = std::make_unique<Clients>(cluster_, /*looks_often=*/true);
    ASSERT_TRUE(clients_->AwaitProgress());
  }
  // The machine is called by the next id, for the cluster gives them in turn.
  void Join(uint32_t node, uint32_t replaces = 0) {
    cluster_.Join(node, replaces);
    cluster_.Start(node);
    ASSERT_TRUE(WaitFor([&] { return IsVoter(node); })) << cluster_.Log(node);
    ASSERT_TRUE(clients_->AwaitProgress());
  }
  // As the node itself sees it.
  bool IsVoter(uint32_t node) const {
    const auto status = observer_->NodeStatus(node - 1);
    if (!status.ok() || !status->is_serving()) return false;
    for (const v1::Member& member : status->members()) {
      if (member.id() == node) return member.voter();
    }
    return false;
  }
  void ExpectItEnds(uint32_t node) {
    EXPECT_EQ(cluster_.Wait(node), kRemoved);
    EXPECT_THAT(cluster_.Log(node), testing::HasSubstr("was removed from the cluster"));
    ASSERT_TRUE(clients_->AwaitProgress());
  }
  void Change(const v1::ChangeMembersRequest& request) {
    const auto changed = observer_->ChangeMembers(request);
    ASSERT_TRUE(changed.ok()) << changed.status();
  }

  ProcessCluster cluster_{3};
  std::unique_ptr<Client> observer_;
  std::unique_ptr<Clients> clients_;
};

TEST_F(MembersTest, TheClusterGrowsAndShrinks) {
  ASSERT_NO_FATAL_FAILURE(AddMachines(2));
  ASSERT_NO_FATAL_FAILURE(Join(4));
  ASSERT_NO_FATAL_FAILURE(Join(5));
  for (const uint32_t node : {1, 2}) {
    v1::ChangeMembersRequest request;
    request.mutable_remove()->set_node(node);
    ASSERT_NO_FATAL_FAILURE(Change(request));
    ASSERT_NO_FATAL_FAILURE(ExpectItEnds(node));
  }
  clients_->StopAndCheck(*observer_);
  EXPECT_TRUE(cluster_.AwaitAgreement());
}

TEST_F(MembersTest, EachNodeIsReplaced) {
  ASSERT_NO_FATAL_FAILURE(AddMachines(3));
  for (const uint32_t node : {1, 2, 3}) {
    ASSERT_NO_FATAL_FAILURE(Join(node + 3, node));
    ASSERT_NO_FATAL_FAILURE(ExpectItEnds(node));
  }
  clients_->StopAndCheck(*observer_);
  EXPECT_TRUE(cluster_.AwaitAgreement());
}

// To those of the machines that never join.
TEST_F(MembersTest, EveryAddressMoves) {
  ASSERT_NO_FATAL_FAILURE(AddMachines(3));
  for (const uint32_t node : {1, 2, 3}) {
    v1::ChangeMembersRequest request;
    request.mutable_move()->set_node(node);
    request.mutable_move()->set_peer_address(cluster_.PeerAddress(node + 3));
    request.mutable_move()->set_client_address(cluster_.Endpoint(node + 3));
    ASSERT_NO_FATAL_FAILURE(Change(request));
    EXPECT_TRUE(WaitFor([&] { return TellsProblem(cluster_, node, "restart it"); }));
    cluster_.Signal(node, SIGTERM);
    EXPECT_EQ(cluster_.Wait(node), 0);
    cluster_.Start(node);
    // Before that it could not be done without: see RollTest.
    ASSERT_TRUE(WaitFor([&] {
      const auto status = observer_->NodeStatus(node + 3 - 1);
      return status.ok() && status->uptime_ms() > 2 * status->lease_ms() && status->peers_connected() == 2;
    })) << cluster_.Log(node);
    ASSERT_TRUE(clients_->AwaitProgress());
  }
  clients_->StopAndCheck(*observer_);
}

TEST_F(MembersTest, NodeThatMovedWhileStoppedListensAtItsNewAddresses) {
  ASSERT_NO_FATAL_FAILURE(AddMachines(1));
  cluster_.Kill(3);
  v1::ChangeMembersRequest request;
  request.mutable_move()->set_node(3);
  request.mutable_move()->set_peer_address(cluster_.PeerAddress(4));
  request.mutable_move()->set_client_address(cluster_.Endpoint(4));
  request.set_accept_risk(true);
  ASSERT_NO_FATAL_FAILURE(Change(request));
  cluster_.Start(3);
  EXPECT_TRUE(WaitFor([&] {
    const auto status = observer_->NodeStatus(4 - 1);
    return status.ok() && status->node() == 3 && status->is_serving();
  })) << cluster_.Log(3);
}

// Denies every call, like a proxy with an access policy.
class DenyingService final : public grpc::CallbackGenericService {
 public:
  grpc::ServerGenericBidiReactor* CreateReactor(grpc::GenericCallbackServerContext*) override {
    struct Denial final : grpc::ServerGenericBidiReactor {
      Denial() { Finish(grpc::Status(grpc::StatusCode::PERMISSION_DENIED, "access denied")); }
      void OnDone() override { delete this; }
    };
    return new Denial();
  }
};

TEST(ForeignServiceTest, DenialAtADeadMembersAddressStopsNoNode) {
  ProcessCluster cluster(3);
  cluster.AwaitLeaderOfAll();
  cluster.Kill(3);
  DenyingService service;
  const auto server = grpc::ServerBuilder()
                          .AddListeningPort(cluster.PeerAddress(3), grpc::InsecureServerCredentials())
                          .RegisterCallbackGenericService(&service)
                          .BuildAndStart();
  ASSERT_NE(server, nullptr);
  // A node acts on a refusal within a second.
  const auto has_outlived_denial = [&](uint32_t node) {
    const auto status = cluster.NewClientOf(node)->NodeStatus(0);
    return status.ok() && std::ranges::any_of(status->problems(), [](const v1::Problem& problem) {
             return problem.text().ends_with("access denied") && problem.lasting_ms() > 2500;
           });
  };
  EXPECT_TRUE(WaitFor([&] { return has_outlived_denial(1) && has_outlived_denial(2); })) << cluster.Log(1);
  EXPECT_TRUE(cluster.NewClient(Seconds(20))->Put("k", "v").ok());
}

}  // namespace
}  // namespace decree::process
