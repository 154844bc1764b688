#include "rpc/monitoring/probes.h"

#include <functional>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace decree::rpc {
namespace {

std::function<void(NodeSnapshot&)> WithProblem(v1::Problem::Code code) {
  return [code](NodeSnapshot& snapshot) {
    v1::Problem& problem = *snapshot.status.add_problems();
    problem.set_code(code);
    problem.set_text("the \"cause\"");
  };
}

TEST(ProbesTest, EachProbeFailsForItsOwnCauses) {
  struct Case {
    std::function<void(NodeSnapshot&)> change;
    std::string readiness;
    std::string health;
  };
  const std::vector<Case> cases = {
      {[](NodeSnapshot&) {}, "ready", "ok"},
      {[](NodeSnapshot& node) { node.lag_slots = 1000; }, "ready", "ok"},
      {[](NodeSnapshot& node) { node.lag_slots = 1001; }, "catching_up", "catching_up"},
      {[](NodeSnapshot& node) { node.status.mutable_snapshot(); }, "catching_up", "catching_up"},
      {[](NodeSnapshot& node) { node.is_stopping = true; }, "stopping", "stopping"},
      {[](NodeSnapshot& node) { node.is_ready = false; }, "no_leader", "no_leader"},
      {[](NodeSnapshot& node) { node.is_disk_full = true; }, "ready", "disk_full"},
      {[](NodeSnapshot& node) { node.status.set_refuses_writes(true); }, "ready", "disk_full"},
      {WithProblem(v1::Problem::CODE_NO_QUORUM), "no_quorum", "no_quorum"},
      {WithProblem(v1::Problem::CODE_NOT_SERVING), "not_serving", "not_serving"},
      {WithProblem(v1::Problem::CODE_NOT_VOTING), "joining", "joining"},
      {WithProblem(v1::Problem::CODE_DISK_STALLED), "disk_stalled", "disk_stalled"},
      {WithProblem(v1::Problem::CODE_ALARM), "ready", "alarm"},
      {WithProblem(v1::Problem::CODE_CORRUPTION), "ready", "corruption"},
      {WithProblem(v1::Problem::CODE_PEER_UNREACHABLE), "ready", "ok"},
  };
  for (const auto& [change, readiness, health] : cases) {
    SCOPED_TRACE(health);
    NodeSnapshot snapshot{.is_ready = true};
    change(snapshot);
    EXPECT_EQ(ProbeLiveness(snapshot, Time()).status, 200U);
    EXPECT_EQ(ReadinessCode(snapshot, Time()), readiness);
    EXPECT_EQ(ProbeReadiness(snapshot, Time()).status, readiness == "ready" ? 200U : 503U);
    EXPECT_EQ(ProbeHealth(snapshot, Time()).status, health == "ok" ? 200U : 503U);
    EXPECT_THAT(ProbeHealth(snapshot, Time()).body, testing::HasSubstr("\"code\":\"" + health + '"'));
  }
}

TEST(ProbesTest, AllFailOnceTheLoopHasStalled) {
  const NodeSnapshot snapshot{.is_ready = true};
  for (const auto probe : {ProbeLiveness, ProbeReadiness, ProbeHealth}) {
    EXPECT_EQ(probe(snapshot, Time() + Seconds(9)).status, 200U);
    EXPECT_EQ(probe(snapshot, Time() + Seconds(10)).status, 503U);
    EXPECT_THAT(probe(snapshot, Time() + Seconds(10)).body, testing::HasSubstr("has not run for 10 s"));
  }
}

}  // namespace
}  // namespace decree::rpc
