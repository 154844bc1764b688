#include "rpc/service/admin/problem_ages.h"

#include <gtest/gtest.h>

namespace decree::rpc {
namespace {

constexpr Time kFirst{Seconds(100)};

TEST(ProblemAgesTest, AProblemCountsFromWhenItWasFirstSeenUntilItIsMissing) {
  const NodeProblem a{v1::Problem::CODE_MEMORY};
  const NodeProblem b{v1::Problem::CODE_OVERLOAD};
  ProblemAges ages;
  ages.Update({a}, kFirst);
  ages.Update({b, a}, kFirst + Seconds(1));
  EXPECT_EQ(ages.AgeOf(a, kFirst + Seconds(3)), Seconds(3));
  EXPECT_EQ(ages.AgeOf(b, kFirst + Seconds(3)), Seconds(2));
  ages.Update({b}, kFirst + Seconds(4));
  ages.Update({a, b}, kFirst + Seconds(5));
  EXPECT_EQ(ages.AgeOf(a, kFirst + Seconds(5)), Seconds(0));
  EXPECT_EQ(ages.AgeOf(b, kFirst + Seconds(5)), Seconds(4));
}

TEST(ProblemAgesTest, TheTextMayChangeButNotThePeer) {
  constexpr auto kCode = v1::Problem::CODE_PEER_UNREACHABLE;
  ProblemAges ages;
  ages.Update({{kCode, "refused", 2}}, kFirst);
  const Time later = kFirst + Seconds(5);
  ages.Update({{kCode, "timed out", 2}, {kCode, "refused", 3}}, later);
  EXPECT_EQ(ages.AgeOf({kCode, "timed out", 2}, later), Seconds(5));
  EXPECT_EQ(ages.AgeOf({kCode, "refused", 3}, later), Seconds(0));
}

}  // namespace
}  // namespace decree::rpc
