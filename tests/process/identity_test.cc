// Membership (rule 10): a node that does not belong is refused, and both ends say why.

#include <signal.h>

#include <filesystem>
#include <regex>
#include <thread>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/process/support/process_cluster.h"

namespace decree::process {
namespace {

using testing::HasSubstr;

// The exit code of a node that may never come back as it is.
constexpr int kNoMember = 3;

bool HasProblem(const ProcessCluster& cluster, uint32_t node, const std::string& text) {
  return WaitFor([&] { return TellsProblem(cluster, node, text); });
}

// Both see it, and both have a line in their logs.
void ExpectProblem(const ProcessCluster& cluster, uint32_t a, uint32_t b, const std::string& text) {
  for (const uint32_t node : {a, b}) {
    EXPECT_TRUE(HasProblem(cluster, node, text)) << "n" << node << " does not say: " << text;
    EXPECT_THAT(cluster.Log(node), HasSubstr(text)) << "n" << node;
  }
}

// The cluster goes on without it.
void ExpectService(const ProcessCluster& cluster) {
  cluster.AwaitLeader();
  const auto put = cluster.NewClient(Seconds(20))->Put("k", "v");
  EXPECT_TRUE(put.ok()) << put.status();
}

class IdentityTest : public testing::Test {
 protected:
  IdentityTest() { ExpectService(cluster_); }

  // Puts another directory in the place of n3's, and starts it.
  void ReplaceThird(const std::string& cluster_name) {
    cluster_.Kill(3);
    std::filesystem::rename(cluster_.DataDirectory(3), cluster_.DataDirectory(3) + ".old");
    cluster_.Format(3, 3, cluster_name);
    cluster_.Start(3);
  }

  ProcessCluster cluster_{3};
};

TEST_F(IdentityTest, AHealthyClusterHasNoProblems) {
  ASSERT_TRUE(cluster_.AwaitAgreement());
  for (const uint32_t node : {1, 2, 3}) {
    EXPECT_TRUE(WaitFor([&] { return cluster_.StatusOf(node).problems().empty(); }));
  }
}

TEST_F(IdentityTest, ANodeOfAnotherCluster) {
  ReplaceThird("another");
  ExpectProblem(cluster_, 1, 3, "belongs to cluster \"");
  // It will not pass, so the warning does not wait until it has lasted.
  const std::regex warning("W[0-9]{8} [^\\n]*n1 > n3 [^\\n]*no connection to [^\\n]*belongs to cluster");
  EXPECT_TRUE(WaitFor([&] { return std::regex_search(cluster_.Log(1), warning); })) << cluster_.Log(1);
  ExpectService(cluster_);
}

TEST_F(IdentityTest, AWipedNodeUnderItsOldId) {
  ReplaceThird(ProcessCluster::kCluster);
  ExpectProblem(cluster_, 1, 3, "n3 is not the n3 that n1 knows: it was reformatted");
  ExpectService(cluster_);
  const v1::NodeStatusResponse wiped = cluster_.StatusOf(3);
  EXPECT_EQ(wiped.leader(), 0u);
  EXPECT_EQ(wiped.ballot_round(), 0u);
  // It has nothing, and does not say that nothing is there.
  const auto stale = cluster_.NewClientOf(3, Seconds(1))->Get("k", v1::READ_MODE_STALE);
  EXPECT_THAT(stale.status().message(), HasSubstr("cannot serve requests: "));

  // The disk is found again: that is the member.
  cluster_.Kill(3);
  std::filesystem::remove_all(cluster_.DataDirectory(3));
  std::filesystem::rename(cluster_.DataDirectory(3) + ".old", cluster_.DataDirectory(3));
  cluster_.Start(3);
  EXPECT_TRUE(cluster_.AwaitAgreement());
}

TEST_F(IdentityTest, TwoNodesFormattedWithOneId) {
  const uint32_t second = cluster_.AddSpare();
  cluster_.Format(second, 3);
  cluster_.Start(second, {"--listen-client", cluster_.Endpoint(second), "--listen-peer", cluster_.PeerAddress(second)});
  ExpectProblem(cluster_, 1, second, "n3 is not the n3 that n1 knows");
  ExpectService(cluster_);
}

TEST_F(IdentityTest, OneDirectoryCopiedAndRunTwice) {
  const uint32_t second = cluster_.AddSpare();
  cluster_.Kill(3);
  std::filesystem::copy(cluster_.DataDirectory(3), cluster_.DataDirectory(second),
                        std::filesystem::copy_options::recursive);
  cluster_.Start(3);
  const auto client = cluster_.NewClientOf(3);
  ASSERT_TRUE(WaitFor([&] {
    const auto status = client->NodeStatus(0);
    return status.ok() && status->peers_connected() == 2;
  }));
  // Being connected is not enough: the others must have heard from this process before its twin starts.
  ASSERT_TRUE(WaitFor([&] { return client->Put("known", "v").ok(); }));
  cluster_.AwaitLeaderOfAll();
  ASSERT_TRUE(cluster_.AwaitAgreement());
  cluster_.Start(second, {"--listen-client", cluster_.Endpoint(second), "--listen-peer", cluster_.PeerAddress(second)});
  // It has started as often as the other, and is not the one that the others know.
  EXPECT_EQ(cluster_.Wait(second), kNoMember);
  EXPECT_THAT(cluster_.Log(second), HasSubstr("runs on an old copy of its data directory"));
  const auto is_in = [&] {
    const auto status = client->NodeStatus(0);
    return status.ok() && status->is_serving() && status->peers_connected() == 2;
  };
  EXPECT_TRUE(WaitFor(is_in)) << cluster_.Log(3);
}

TEST_F(IdentityTest, AnOldCopyIsRefusedWhileSomebodyRemembers) {
  ASSERT_TRUE(cluster_.AwaitAgreement());
  const std::string directory = cluster_.DataDirectory(3);
  cluster_.Kill(3);
  std::filesystem::copy(directory, directory + ".old", std::filesystem::copy_options::recursive);
  cluster_.Start(3);
  const auto client = cluster_.NewClient(Seconds(20));
  for (int i = 0; i < 20; ++i) ASSERT_TRUE(client->Put(StrCat("k", i), "v").ok());
  ASSERT_TRUE(cluster_.AwaitAgreement());
  // The others have it in writing within a second or two.
  std::this_thread::sleep_for(std::chrono::milliseconds(2500));
  cluster_.KillAll();
  std::filesystem::remove_all(directory);
  std::filesystem::rename(directory + ".old", directory);
  for (const uint32_t node : {1, 2, 3}) cluster_.Start(node);
  EXPECT_EQ(cluster_.Wait(3), kNoMember);
  EXPECT_THAT(cluster_.Log(3), HasSubstr("decreed join --replace n3"));
  ExpectService(cluster_);
}

TEST_F(IdentityTest, TwoPeersUnderEachOthersAddresses) {
  for (const uint32_t node : {1, 2, 3}) cluster_.Kill(node);
  cluster_.Start(1);
  cluster_.Start(2, {"--listen-peer", cluster_.PeerAddress(3)});
  cluster_.Start(3, {"--listen-peer", cluster_.PeerAddress(2)});
  ExpectProblem(cluster_, 1, 2, "n1 meant to reach n3 and has reached n2");
}

TEST(FirstMeetingTest, AClusterBeginsWhenItsLastMemberIsThere) {
  ProcessCluster cluster(3);
  cluster.KillAll();
  for (const uint32_t node : {1, 2, 3}) {
    std::filesystem::remove_all(cluster.DataDirectory(node));
    cluster.Format(node, node);
  }
  cluster.Start(1);
  cluster.Start(2);
  EXPECT_TRUE(HasProblem(cluster, 1, "n3 has not connected yet"));
  // The last attempt may end by the client's own clock, and then says nothing.
  std::string refusal;
  EXPECT_TRUE(WaitFor([&] {
    refusal = cluster.NewClientOf(1, Seconds(1))->Put("k", "v").status().message();
    return refusal.find("n3 has not connected yet") != std::string::npos;
  })) << refusal;
  cluster.Start(3);
  ExpectService(cluster);
}

// Nobody who is there remembers how far n2 had come, and so it overwrites, with n3, what it had acknowledged. It ends
// as soon as n1 is back; but n1 and n3 know different values to be chosen.
TEST_F(IdentityTest, AnOldCopyThatOutvotesTheOthers) {
  ASSERT_TRUE(cluster_.AwaitAgreement());
  cluster_.KillAll();
  std::filesystem::copy(cluster_.DataDirectory(2), cluster_.DataDirectory(2) + ".old",
                        std::filesystem::copy_options::recursive);
  cluster_.Start(1);
  cluster_.Start(2);
  const auto put = [&](int count) {
    const auto client = cluster_.NewClient(Seconds(20));
    for (int i = 0; i < count; ++i) {
      const auto done = client->Put(StrCat("k", i), StrCat("of ", count));
      ASSERT_TRUE(done.ok()) << done.status();
    }
  };
  put(40);
  ASSERT_TRUE(cluster_.AwaitAgreement());
  cluster_.KillAll();
  std::filesystem::remove_all(cluster_.DataDirectory(2));
  std::filesystem::rename(cluster_.DataDirectory(2) + ".old", cluster_.DataDirectory(2));
  cluster_.Start(2);
  cluster_.Start(3);
  put(1);
  cluster_.Start(1);
  EXPECT_EQ(cluster_.Wait(2), kNoMember);
  EXPECT_THAT(cluster_.Log(2), HasSubstr("n1 has seen"));
  const auto client = cluster_.NewClient(Milliseconds(300));
  // Whichever of them finds it out first: by a value, or by what their states have come to.
  for (const uint32_t node : {1, 3}) {
    const auto is_told = [&] {
      static_cast<void>(client->Put("later", "v"));
      return cluster_.StatusOf(node).alarms_size() > 0;
    };
    EXPECT_TRUE(WaitFor(is_told, Seconds(30))) << cluster_.Log(node);
  }
  EXPECT_FALSE(client->Put("later", "v").ok());
}

// Its files are open still, and take every write.
TEST_F(IdentityTest, ANodeWhoseDirectoryIsRemovedEndsWithinSeconds) {
  for (const bool is_replaced : {false, true}) {
    const std::string directory = cluster_.DataDirectory(3);
    std::filesystem::rename(directory, directory + ".away");
    if (is_replaced) std::filesystem::copy(directory + ".away", directory, std::filesystem::copy_options::recursive);
    ASSERT_TRUE(WaitFor([&] { return !cluster_.NewClientOf(3, Milliseconds(300))->NodeStatus(0).ok(); }));
    EXPECT_NE(cluster_.Wait(3), 0);
    EXPECT_THAT(cluster_.Log(3), HasSubstr(is_replaced ? "the directory was replaced while the node was running"
                                                       : "the directory was removed while the node was running"));
    ExpectService(cluster_);
    std::filesystem::remove_all(directory);
    std::filesystem::rename(directory + ".away", directory);
    cluster_.Start(3);
    EXPECT_TRUE(cluster_.AwaitAgreement());
  }
}

}  // namespace
}  // namespace decree::process
