#include "rpc/common/cluster_health.h"

#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace decree::rpc {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

// Three healthy nodes, of which n1 leads.
class ClusterHealthTest : public testing::Test {
 protected:
  ClusterHealthTest() {
    v1::NodeStatusResponse status;
    status.set_cluster("test");
    status.set_cluster_id(7);
    status.set_q1(2);
    status.set_q2(2);
    status.set_is_serving(true);
    status.set_chosen_index(5000);
    status.set_applied_index(5000);
    for (uint32_t id = 1; id <= 3; ++id) {
      v1::Member& member = *status.add_members();
      member.set_id(id);
      member.set_voter(true);
      member.set_client_address(StrCat("h", id, ":7001"));
    }
    for (const v1::Member& member : status.members()) {
      status.set_node(member.id());
      answers_.push_back({.endpoint = member.client_address(), .status = status});
    }
  }

  v1::NodeStatusResponse& Node(uint32_t id) { return *answers_[id - 1].status; }

  v1::Problem& Report(uint32_t id, v1::Problem::Code code, const std::string& text, uint32_t peer = 0) {
    v1::Problem& problem = *Node(id).add_problems();
    problem.set_code(code);
    problem.set_text(text);
    problem.set_peer(peer);
    return problem;
  }

  void Kill(uint32_t dead) {
    answers_[dead - 1].status = absl::UnavailableError("cannot connect");
    for (uint32_t id = 1; id <= 3; ++id) {
      if (answers_[id - 1].status.ok()) Report(id, v1::Problem::CODE_PEER_UNREACHABLE, "refused", dead);
    }
  }

  void Isolate(uint32_t id) {
    Node(id).set_is_serving(false);
    Report(id, v1::Problem::CODE_NO_QUORUM, "isolated");
  }

  std::vector<std::string> ProblemsWith(Verdict expected) const {
    const ClusterHealth health = JudgeCluster(answers_);
    EXPECT_STREQ(NameOf(health.verdict), NameOf(expected));
    std::vector<std::string> texts;
    texts.reserve(health.problems.size());
    for (const Finding& finding : health.problems) texts.push_back(finding.problem.text());
    return texts;
  }

  std::vector<NodeAnswer> answers_;
};

TEST_F(ClusterHealthTest, MembersThatWereNotAskedAreNoProblem) {
  EXPECT_THAT(ProblemsWith(Verdict::kHealthy), IsEmpty());
  answers_.erase(answers_.begin());
  EXPECT_THAT(ProblemsWith(Verdict::kHealthy), IsEmpty());
}

TEST_F(ClusterHealthTest, MergesEqualReports) {
  Report(1, v1::Problem::CODE_ALARM, "alarm").set_lasting_ms(125);
  Report(3, v1::Problem::CODE_ALARM, "alarm");
  ASSERT_THAT(ProblemsWith(Verdict::kDegraded), ElementsAre("alarm"));
  EXPECT_THAT(JudgeCluster(answers_).problems[0].reporters, ElementsAre(1, 3));
  EXPECT_EQ(JudgeCluster(answers_).problems[0].problem.lasting_ms(), 125U);
}

TEST_F(ClusterHealthTest, AdvisesReplacingADeadMemberOnlyWhileWritesWork) {
  Kill(3);
  EXPECT_THAT(ProblemsWith(Verdict::kDegraded),
              ElementsAre(AllOf(HasSubstr("n3 does not respond"), HasSubstr("--replace n3"))));
  Node(1).set_refuses_writes(true);
  EXPECT_THAT(ProblemsWith(Verdict::kReadOnly), ElementsAre(Not(HasSubstr("replace")), HasSubstr("rejects writes")));
}

TEST_F(ClusterHealthTest, ALostQuorumIsOneProblem) {
  Kill(1);
  Kill(3);
  answers_.push_back({.endpoint = "alias-of-h3:7001", .status = absl::UnavailableError("cannot connect")});
  EXPECT_THAT(ProblemsWith(Verdict::kUnavailable), ElementsAre(HasSubstr("no quorum"))) << "before n2 has noticed";
  Isolate(2);
  EXPECT_THAT(ProblemsWith(Verdict::kUnavailable),
              ElementsAre(AllOf(HasSubstr("n1, n3"), HasSubstr("decreed backup"), Not(HasSubstr("replace")))));
  Node(2).set_cluster_id(0);
  EXPECT_THAT(ProblemsWith(Verdict::kUnavailable), testing::Each(Not(HasSubstr("backup")))) << "there is no data yet";
  Kill(2);
  EXPECT_THAT(ProblemsWith(Verdict::kUnavailable), ElementsAre(HasSubstr("no node responds")));
}

TEST_F(ClusterHealthTest, APartitionedMemberIsOneProblemThatKeepsItsCause) {
  Isolate(3);
  for (const uint32_t other : {1, 2}) {
    Report(other, v1::Problem::CODE_PEER_UNREACHABLE, "timeout", 3);
    Report(3, v1::Problem::CODE_PEER_UNREACHABLE, "bad certificate", other);
  }
  EXPECT_THAT(ProblemsWith(Verdict::kDegraded), ElementsAre(HasSubstr("isolated; bad certificate")));
}

TEST_F(ClusterHealthTest, DoesNotAdviseStartingAnOldDirectory) {
  Kill(3);
  Report(1, v1::Problem::CODE_OLD_DIRECTORY, "old copy", 3);
  EXPECT_THAT(ProblemsWith(Verdict::kDegraded), ElementsAre("old copy"));
}

TEST_F(ClusterHealthTest, IsUnavailableDuringAnElection) {
  Kill(1);
  for (const uint32_t id : {2, 3}) Node(id).set_is_serving(false);
  EXPECT_THAT(ProblemsWith(Verdict::kUnavailable),
              ElementsAre(HasSubstr("n1 does not respond"), HasSubstr("no leader")));
}

TEST_F(ClusterHealthTest, NoticesSeparateClusters) {
  for (const uint32_t id : {2, 3}) Node(id).set_cluster_id(0);
  EXPECT_THAT(ProblemsWith(Verdict::kHealthy), IsEmpty()) << "the others have not bootstrapped yet";
  Node(3).add_members()->set_id(4);
  EXPECT_THAT(ProblemsWith(Verdict::kDegraded),
              ElementsAre(HasSubstr("n3 was formatted with `--member 4=,`, and n2 was not")));
  Node(2).set_cluster_id(8);
  EXPECT_THAT(ProblemsWith(Verdict::kDegraded), ElementsAre(HasSubstr("n1 and n2 belong to two clusters")));
  Node(2).set_cluster("other");
  EXPECT_THAT(ProblemsWith(Verdict::kDegraded), ElementsAre(HasSubstr("and n2 to \"other\"")));
}

TEST_F(ClusterHealthTest, ReportsLagUnlessTheStatusIsMerelyOlder) {
  Node(2).set_applied_index(1000);
  EXPECT_THAT(ProblemsWith(Verdict::kDegraded), ElementsAre(HasSubstr("n2 is 4000 slots behind")));
  answers_[1].is_caught_up = true;
  EXPECT_THAT(ProblemsWith(Verdict::kHealthy), IsEmpty());
}

}  // namespace
}  // namespace decree::rpc
