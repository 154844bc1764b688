// Nodes are restarted one by one, with another version of the program too, and no request of any client with several
// addresses fails.
//
// DECREED may name an earlier build and NEXT_DECREED this one, to see whether the two run together.

#include <signal.h>

#include <cstdlib>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "decree/client.h"
#include "tests/process/support/clients.h"
#include "tests/process/support/process_cluster.h"

namespace decree::process {
namespace {

// It is beside the present version's, unless somebody names another.
std::string NextProgram() {
  const char* const given = std::getenv("NEXT_DECREED");
  if (given != nullptr) return given;
  return std::filesystem::path(ProgramIn(kProgram)).replace_filename("next_decreed").string();
}

// Clients at work, and whatever else is needed to restart the nodes under them.
class Rolling {
 public:
  explicit Rolling(uint32_t nodes) : cluster(nodes) {
    cluster.AwaitLeader();
    observer = cluster.NewClient(Seconds(20));
    clients.emplace(cluster);
  }
  // The nodes run this program from now on.
  void Roll(const std::string& program) {
    cluster.SetProgram(program);
    for (uint32_t node = 1; node <= cluster.size(); ++node) {
      ASSERT_TRUE(clients->AwaitProgress()) << "before n" << node << " ends";
      cluster.Signal(node, SIGTERM);
      EXPECT_EQ(cluster.Wait(node), 0);
      cluster.Start(node);
      // As `cluster.sh roll` does: a node that has just started gives no promise, and so could not be done without.
      ASSERT_TRUE(WaitFor([&] {
        const auto status = observer->NodeStatus(node - 1);
        return status.ok() && status->uptime_ms() > 2 * status->lease_ms() &&
               status->peers_connected() == cluster.size() - 1;
      })) << cluster.Log(node);
      cluster.AwaitLeaderOfAll();
    }
  }

  ProcessCluster cluster;
  std::unique_ptr<Client> observer;
  std::optional<Clients> clients;
};

class RollTest : public testing::TestWithParam<uint32_t> {};

TEST_P(RollTest, FailsNoRequest) {
  Rolling rolling(GetParam());
  rolling.Roll(ProgramIn(kProgram));
  rolling.clients->StopAndCheck(*rolling.observer);
}

INSTANTIATE_TEST_SUITE_P(OfNodes, RollTest, testing::Values(3, 5), testing::PrintToStringParamName());

TEST(UpgradeTest, GoesForwardAndBack) {
  Rolling rolling(3);
  rolling.Roll(NextProgram());
  rolling.Roll(ProgramIn(kProgram));
  rolling.Roll(NextProgram());
  rolling.clients->StopAndCheck(*rolling.observer);
  EXPECT_TRUE(rolling.cluster.AwaitAgreement());
}

TEST(UpgradeTest, ThereIsNoWayBackOnceItIsFinished) {
  Rolling rolling(3);
  ProcessCluster& cluster = rolling.cluster;
  v1::ChangeMembersRequest finish;
  finish.mutable_finish_upgrade();
  rolling.Roll(NextProgram());
  // The leader rejects it until it has a recent acknowledgement from every member.
  StatusOr<v1::ChangeMembersResponse> finished;
  WaitFor([&] {
    finished = rolling.observer->ChangeMembers(finish);
    return !absl::IsFailedPrecondition(finished.status());
  });
  ASSERT_TRUE(finished.ok()) << finished.status();
  EXPECT_EQ(finished->level().version(), "next");
  ASSERT_TRUE(rolling.clients->AwaitProgress());
  rolling.clients->StopAndCheck(*rolling.observer);

  cluster.Signal(3, SIGTERM);
  EXPECT_EQ(cluster.Wait(3), 0);
  cluster.SetProgram(ProgramIn(kProgram));
  cluster.Start(3);
  EXPECT_EQ(cluster.Wait(3), 1);
  EXPECT_THAT(cluster.Log(3), testing::HasSubstr("install version next or a later one"));
  cluster.SetProgram(NextProgram());
  cluster.Start(3);
  EXPECT_TRUE(cluster.AwaitAgreement());
}

}  // namespace
}  // namespace decree::process
