#include "paxos/core/leader/round_trips.h"

#include <gtest/gtest.h>

#include "tests/support/core_fixture.h"

namespace decree::paxos {
namespace {

TEST(RoundTripsTest, TheShortestOfTheLastSecondsCounts) {
  RoundTrips round_trips;
  round_trips.OnAnswer(NodeId(1), Duration::zero(), kStart);
  EXPECT_EQ(round_trips.To(NodeId(2)), Duration::zero()) << "not known yet";
  round_trips.OnAnswer(NodeId(2), Milliseconds(3), kStart);
  round_trips.OnAnswer(NodeId(2), Milliseconds(50), kStart + Seconds(1));
  EXPECT_EQ(round_trips.To(NodeId(2)), Milliseconds(3));
  // The way has become longer.
  for (int second = 2; second < 20; ++second) {
    round_trips.OnAnswer(NodeId(2), Milliseconds(50), kStart + Seconds(second));
  }
  EXPECT_EQ(round_trips.To(NodeId(2)), Milliseconds(50));
}

}  // namespace
}  // namespace decree::paxos
