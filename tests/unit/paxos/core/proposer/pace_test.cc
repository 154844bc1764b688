#include "paxos/core/proposer/pace.h"

#include <gtest/gtest.h>

#include "tests/support/core_fixture.h"

namespace decree::paxos {
namespace {

constexpr Duration kDistantFrom = Milliseconds(2);

// Sends one slot after another, each chosen after so long, until the average is steady.
void Settle(Pace& pace, Duration round_trip, Duration taken) {
  Time now = kStart;
  for (Slot slot = kFirstSlot; slot < Slot(100); ++slot) {
    pace.OnSent(slot, now);
    now += taken;
    pace.OnChosen(slot, round_trip, now);
  }
  pace.OnSent(Slot(100), kStart);
}

TEST(PaceTest, SlotsGoOutOneByOneWherePeersAreNear) {
  Pace pace(kDistantFrom);
  EXPECT_EQ(pace.NextAt(), kTimeNever) << "the way is not known yet";
  Settle(pace, Milliseconds(1), Milliseconds(1));
  EXPECT_EQ(pace.NextAt(), kTimeNever);
}

TEST(PaceTest, SeveralAreOnTheirWayWhereItIsLong) {
  Pace pace(kDistantFrom);
  Settle(pace, Milliseconds(16), Milliseconds(16));
  EXPECT_EQ(pace.NextAt(), kStart + Milliseconds(2));
}

TEST(PaceTest, NoneGoesOutBeforeTheOneAheadCanHaveBeenWorkedOff) {
  Pace pace(kDistantFrom);
  Settle(pace, Milliseconds(16), Milliseconds(16 + 6));
  EXPECT_NEAR(ToMilliseconds(pace.NextAt() - kStart), 6, 1);
}

TEST(PaceTest, SlotsGoOutOneByOneWhereTheDiskTakesLongerThanTheWay) {
  Pace pace(kDistantFrom);
  Settle(pace, Milliseconds(16), Milliseconds(16 + 20));
  EXPECT_EQ(pace.NextAt(), kTimeNever);
}

}  // namespace
}  // namespace decree::paxos
