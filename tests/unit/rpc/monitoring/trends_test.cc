#include "rpc/monitoring/trends.h"

#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "rpc/monitoring/cluster_events.h"

namespace decree::rpc {
namespace {

class TrendsTest : public testing::Test {
 protected:
  TrendsTest() { trends_.Observe(node_); }

  std::vector<v1::Problem::Code> WarningsAfter(Duration time) {
    node_.taken_at += time;
    trends_.Observe(node_);
    std::vector<v1::Problem::Code> codes;
    for (const v1::Problem& warning : trends_.warnings()) codes.push_back(warning.code());
    return codes;
  }
  static void AddMany(DurationHistogram& histogram, int times, Duration each) {
    for (int i = 0; i < times; ++i) histogram.Add(each);
  }

  NodeSnapshot node_;
  Trends trends_{Time()};
};

TEST_F(TrendsTest, WarnsForTenMinutes) {
  node_.peers[2].disconnects = 2;
  node_.leader_changes = {{"leader_silent", 3}, {"handed_over", 2}};
  AddMany(node_.log_syncs, 4, Milliseconds(101));
  AddMany(node_.log_syncs, 4, Milliseconds(100));
  EXPECT_THAT(WarningsAfter(Seconds(20)), testing::IsEmpty());
  ++node_.peers[2].disconnects;
  ++node_.leader_changes["higher_ballot"];
  node_.log_syncs.Add(Seconds(60));
  EXPECT_THAT(WarningsAfter(Seconds(570)),
              testing::ElementsAre(v1::Problem::CODE_SLOW_DISK, v1::Problem::CODE_PEER_FLAPPING,
                                   v1::Problem::CODE_FREQUENT_ELECTIONS));
  EXPECT_THAT(WarningsAfter(Seconds(20)), testing::IsEmpty());
}

TEST_F(TrendsTest, AFewSlowSyncsAmongManyAreNoSlowDisk) {
  AddMany(node_.log_syncs, 5, Seconds(1));
  AddMany(node_.log_syncs, 500, Milliseconds(1));
  EXPECT_THAT(WarningsAfter(Seconds(1)), testing::IsEmpty());
}

TEST_F(TrendsTest, SpreadsRequestsOverTheSecondsSinceTheLastSample) {
  node_.methods["Put"].writes = true;
  AddMany(node_.methods["Put"].counts.durations[MethodCounts::kNoRead], 10, Milliseconds(20));
  node_.methods["Put"].counts.errors[{absl::StatusCode::kUnavailable, {}}] = 4;
  AddMany(node_.methods["Get"].counts.durations[v1::READ_MODE_STALE], 90, Milliseconds(1));
  AddMany(node_.methods["NodeStatus"].counts.durations[MethodCounts::kNoRead], 50, Seconds(1));
  WarningsAfter(Seconds(2));
  ASSERT_EQ(trends_.activity()->size(), 2U);
  const v1::ActivitySample sample = trends_.activity()->back();
  EXPECT_EQ(sample.reads(), 45U);
  EXPECT_EQ(sample.writes(), 5U);
  EXPECT_EQ(sample.errors(), 2U);
  EXPECT_EQ(sample.p50_us(), 500U + 500 * 50 / 90);
  EXPECT_EQ(sample.p99_us(), 10'000U + 15'000 * 9 / 10);
  WarningsAfter(Seconds(100'000));
  EXPECT_EQ(trends_.activity()->size(), Trends::kActivitySeconds);
  EXPECT_EQ(trends_.activity()->front().p99_us(), 0U);
}

TEST(ClusterEventsTest, RecordsEachChangeOnceWithItsCause) {
  using paxos::NodeId;
  paxos::Configuration members;
  members.members = {{.id = NodeId(1), .voter = true}, {.id = NodeId(2), .voter = true}};
  ClusterEvents events(members);
  events.OnLeader(paxos::kNoNode, {.round = 1, .node = NodeId(1)}, "", Time());
  for (int i = 0; i < 2; ++i) events.OnLeader(NodeId(1), {.round = 1, .node = NodeId(1)}, "leader_silent", Time());
  members.members.push_back({.id = NodeId(3), .voter = false});
  for (int i = 0; i < 2; ++i) events.OnMembers(members, Time());
  members.members = {members.members[0], {.id = NodeId(3), .voter = true}};
  events.OnMembers(members, Time());
  members.members = {{.id = NodeId(3), .voter = true, .peer_address = "elsewhere:1"}};
  events.OnMembers(members, Time());
  std::vector<std::string> seen;
  for (const ClusterEvent& event : events.events()) seen.push_back(event.text.substr(0, 3) + event.cause);
  EXPECT_THAT(seen, testing::ElementsAre("n1 leader_silent", "n3 joined", "n3 promoted", "n2 replaced", "n3 moved",
                                         "n1 removed"));
  EXPECT_EQ(events.leader_changes().at("leader_silent"), 1U);
  for (uint64_t round = 2; round < 200; ++round)
    events.OnLeader(NodeId(3), {.round = round, .node = NodeId(3)}, "no_leader", Time());
  EXPECT_EQ(events.events().size(), 50U);
}

}  // namespace
}  // namespace decree::rpc
