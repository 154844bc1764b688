#include "paxos/core/leader/stamps.h"

#include <algorithm>
#include <variant>

#include <gtest/gtest.h>

#include "tests/support/core_fixture.h"
#include "tests/support/replica_cluster.h"

namespace decree::paxos {
namespace {

TEST(EchoedStampsTest, AStampCountsOnceItsIndexIsApplied) {
  EchoedStamps stamps;
  stamps.Add(kStart, Slot(5));
  stamps.Add(kStart + Seconds(2), Slot(9));
  stamps.Add(kStart + Seconds(1), Slot(7));
  EXPECT_EQ(stamps.NewestFor(Slot(4)), std::nullopt);
  stamps.OnApplied(Slot(8));
  EXPECT_EQ(stamps.NewestFor(Slot(8)), kStart) << "an echo that was overtaken is dropped";
  stamps.OnApplied(Slot(9));
  EXPECT_EQ(stamps.NewestFor(Slot(9)), kStart + Seconds(2));
}

TEST(EchoedStampsTest, ANodeThatLagsFarKeepsTheOldestAndTheNewest) {
  EchoedStamps stamps;
  for (int i = 1; i <= 1000; ++i) stamps.Add(kStart + Seconds(i), Slot(i));
  EXPECT_EQ(stamps.NewestFor(Slot(1)), kStart + Seconds(1));
  EXPECT_LT(stamps.NewestFor(Slot(999)), kStart + Seconds(999)) << "there is a limit";
  EXPECT_EQ(stamps.NewestFor(Slot(1000)), kStart + Seconds(1000));
}

Configuration DriftingVoters() {
  Configuration configuration = Voters(3);
  configuration.drift_ppm = 10'000;
  return configuration;
}

// With leases, and without.
class StalenessTest : public testing::TestWithParam<bool> {
 protected:
  StalenessTest() { cluster_.Pass(Seconds(1)); }

  Duration StalenessOf(uint32_t node) { return cluster_.replica(node).Staleness(cluster_.now()).value(); }
  template <typename Kind>
  int64_t CountSent() const {
    return std::ranges::count_if(cluster_.trace(),
                                 [](const Envelope& it) { return std::holds_alternative<Kind>(it.message); });
  }

  const Duration heartbeat_ = Options().heartbeat;
  check::ReplicaCluster cluster_{3, DriftingVoters(), {.uses_lease = GetParam()}};
  const uint32_t leader_ = cluster_.ElectAny();
  const uint32_t follower_ = leader_ % 3 + 1;
};

TEST_P(StalenessTest, AFollowerThatKeepsUpProvesAHeartbeatOrTwo) {
  cluster_.ClearTrace();
  for (int i = 0; i < 100; ++i) {
    cluster_.Propose(leader_, "put");
    cluster_.Pass(heartbeat_ / 10);
    EXPECT_LE(StalenessOf(follower_), (GetParam() ? 1 : 2) * heartbeat_ * 11 / 10);
  }
  EXPECT_LE(CountSent<Heartbeat>(), 2 * 11) << "no probe is sent for the sake of a stamp";
}

TEST_P(StalenessTest, ItGrowsWhileNothingIsApplied) {
  cluster_.HoldEntries(follower_);
  cluster_.Propose(leader_, "put");
  cluster_.Pass(4 * heartbeat_);
  EXPECT_GE(StalenessOf(follower_), 4 * heartbeat_);
  cluster_.ReleaseEntries(follower_);
  EXPECT_LT(StalenessOf(follower_), 3 * heartbeat_);
}

TEST_P(StalenessTest, ItGrowsFasterThanAClockThatMayBeSlow) {
  const Duration before = StalenessOf(follower_);
  EXPECT_GE(cluster_.replica(follower_).Staleness(cluster_.now() + Seconds(100)), before + Seconds(101));
}

TEST_P(StalenessTest, OnlyStampsOfThisProcessCount) {
  cluster_.Crash(follower_);
  cluster_.Restart(follower_);
  cluster_.passes = [](const Envelope& it) { return !std::holds_alternative<StampEcho>(it.message); };
  cluster_.Pass(Seconds(2));
  Envelope echo = *std::ranges::find_if(cluster_.trace(), [this](const Envelope& it) {
    return it.to == NodeId(follower_) && std::holds_alternative<StampEcho>(it.message);
  });
  const auto is_taken = [&](Life life, Time stamp) {
    echo.to_life = life;
    std::get<StampEcho>(echo.message).stamp = stamp;
    cluster_.Inject(follower_, echo);
    return cluster_.replica(follower_).Staleness(cluster_.now()).has_value();
  };
  const Life life = cluster_.replica(follower_).self().life;
  EXPECT_FALSE(is_taken(echo.to_life, cluster_.now()));
  EXPECT_FALSE(is_taken(Life(), cluster_.now()));
  EXPECT_FALSE(is_taken(life, Time::min()));
  EXPECT_FALSE(is_taken(life, cluster_.now() + Seconds(1)));
  EXPECT_TRUE(is_taken(life, cluster_.now()));
}

INSTANTIATE_TEST_SUITE_P(Leases, StalenessTest, testing::Bool());

}  // namespace
}  // namespace decree::paxos
