#include "rpc/limits/ages.h"

#include <gtest/gtest.h>

namespace decree::rpc {
namespace {

constexpr Time At(int64_t seconds) { return Time(Seconds(1'000'000 + seconds)); }

TEST(AgesTest, WhatIsHeldForAWholePeriodIsOld) {
  Ages<2> ages(Seconds(10));
  ages.Add(5, At(9));
  EXPECT_EQ(ages.all(), 5u);
  EXPECT_EQ(ages.old(At(9)), 0u);
  EXPECT_EQ(ages.old(At(10)), 0u);
  ages.Add(1, At(19));
  EXPECT_EQ(ages.old(At(19)), 0u) << "ten seconds, but not a whole period";
  EXPECT_EQ(ages.old(At(20)), 5u);
  EXPECT_EQ(ages.old(At(29)), 5u);
  EXPECT_EQ(ages.old(At(30)), 6u);
  EXPECT_EQ(ages.all(), 6u);
}

TEST(AgesTest, WhatGoesIsTakenFromItsOwnTime) {
  Ages<2> ages(Seconds(10));
  const auto first = ages.Add(5, At(0));
  const auto second = ages.Add(7, At(10));
  const auto third = ages.Add(11, At(20));
  EXPECT_EQ(ages.old(At(20)), 5u);
  ages.Remove(5, first);
  EXPECT_EQ(ages.old(At(20)), 0u);
  ages.Grow(3, second);
  ages.Remove(4, third);
  EXPECT_EQ(ages.old(At(30)), 10u);
  ages.Remove(10, second);
  EXPECT_EQ(ages.old(At(1000)), 7u);
  EXPECT_EQ(ages.all(), 7u);
}

}  // namespace
}  // namespace decree::rpc
