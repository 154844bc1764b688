#include "paxos/core/learner/state_comparison.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/support/core_fixture.h"

namespace decree::paxos {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

StateDigest State(uint64_t slot, uint64_t digest) { return {.slot = Slot(slot), .digest = digest}; }

class StateComparisonTest : public testing::Test {
 protected:
  StateComparison states_{State(10, 1), kStart};
};

TEST_F(StateComparisonTest, TheNewestStatesAreComparedWhereTheyAreOfTheSameSlot) {
  states_.OnReport(NodeId(2), {{State(9, 5)}});   // nobody knows any more
  states_.OnReport(NodeId(2), {{State(11, 5)}});  // nobody knows yet
  EXPECT_THAT(states_.Alike(), IsEmpty());
  EXPECT_THAT(states_.Unlike(), IsEmpty());
  states_.OnReport(NodeId(2), {{State(10, 1)}});
  states_.OnReport(NodeId(3), {{State(10, 5)}});
  EXPECT_THAT(states_.Alike(), ElementsAre(NodeId(2)));
  EXPECT_THAT(states_.Unlike(), ElementsAre(NodeId(3)));
}

TEST_F(StateComparisonTest, BusyNodesAreComparedAtCertainSlots) {
  StateComparison behind = states_;
  states_.OnApplied(State(kStateKeptEvery, 2));
  behind.OnApplied(State(kStateKeptEvery, 3));
  states_.OnApplied(State(kStateKeptEvery + 70, 4));
  behind.OnApplied(State(kStateKeptEvery + 20, 5));
  states_.OnReport(NodeId(2), behind.Report());
  behind.OnReport(NodeId(1), states_.Report());
  EXPECT_THAT(states_.Unlike(), ElementsAre(NodeId(2)));
  EXPECT_THAT(behind.Unlike(), ElementsAre(NodeId(1)));
}

TEST_F(StateComparisonTest, ANodeThatWasRebuiltIsAlikeAgain) {
  states_.OnReport(NodeId(3), {{State(10, 5)}});
  states_.OnApplied(State(11, 2));
  states_.OnReport(NodeId(3), {{State(11, 2)}});
  states_.OnReport(NodeId(3), {{State(10, 5)}});  // that came late
  EXPECT_THAT(states_.Unlike(), IsEmpty());
}

TEST_F(StateComparisonTest, TheMajorityIsRight) {
  using Verdict = StateComparison::Verdict;
  const auto judge = [&] { return states_.Judge(NodeId(1), Voters(3)); };
  EXPECT_EQ(judge(), Verdict::kRight) << "nobody has said anything";
  states_.OnReport(NodeId(3), {{State(10, 5)}});
  EXPECT_EQ(judge(), Verdict::kDisputed);
  states_.OnReport(NodeId(2), {{State(10, 1)}});
  EXPECT_EQ(judge(), Verdict::kRight);
  states_.OnReport(NodeId(2), {{State(10, 5)}});
  EXPECT_EQ(judge(), Verdict::kWrong);
  states_.OnInstalled(State(10, 5));
  EXPECT_EQ(judge(), Verdict::kRight) << "it has another state now";
}

// Who has no vote may differ as it likes.
TEST_F(StateComparisonTest, OnlyVotersCount) {
  Configuration members = Voters(3);
  members.members[2].voter = false;
  members.q1 = members.q2 = 2;
  states_.OnReport(NodeId(3), {{State(10, 5)}});
  EXPECT_EQ(states_.Judge(NodeId(1), members), StateComparison::Verdict::kRight);
}

TEST_F(StateComparisonTest, NodeThatStoppedBeforeADifferenceIsNoWitness) {
  states_.OnReport(NodeId(2), {{State(10, 1)}});
  states_.OnApplied(State(11, 2));
  states_.OnReport(NodeId(3), {{State(11, 5)}});
  EXPECT_EQ(states_.Judge(NodeId(1), Voters(3)), StateComparison::Verdict::kDisputed);
  states_.OnReport(NodeId(2), {{State(12, 3)}});
  EXPECT_EQ(states_.Judge(NodeId(1), Voters(3)), StateComparison::Verdict::kRight) << "it keeps up";
}

TEST_F(StateComparisonTest, StaleAgreementConfirmsNothingAfterTheOtherStateIsGone) {
  states_.OnReport(NodeId(2), {{State(10, 1)}});
  states_.OnApplied(State(11, 2));
  states_.OnReport(NodeId(3), {{State(11, 5)}});
  states_.OnReport(NodeId(3), {});
  EXPECT_TRUE(states_.Unlike().empty());
  EXPECT_FALSE(states_.IsConfirmed(NodeId(1), Voters(3)));
}

TEST_F(StateComparisonTest, WitnessOfADifferenceStillCountsAfterItStops) {
  states_.OnReport(NodeId(2), {{State(10, 1)}});
  states_.OnReport(NodeId(3), {{State(10, 5)}});
  states_.OnApplied(State(11, 2));
  states_.OnReport(NodeId(3), {{State(11, 6)}});
  EXPECT_EQ(states_.Judge(NodeId(1), Voters(3)), StateComparison::Verdict::kRight);
}

}  // namespace
}  // namespace decree::paxos
