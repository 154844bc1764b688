#include "rpc/service/admin/problem_ages.h"

#include <gtest/gtest.h>

namespace decree::rpc {
namespace {

constexpr Time kFirst{Seconds(100)};

TEST(ProblemAgesTest, AProblemCountsFromWhenItWasFirstSeenUntilItIsMissing) {
  ProblemAges ages;
  ages.Update({{.text = "a"}}, kFirst);
  ages.Update({{.text = "b"}, {.text = "a"}}, kFirst + Seconds(1));
  EXPECT_EQ(ages.AgeOf({.text = "a"}, kFirst + Seconds(3)), Seconds(3));
  EXPECT_EQ(ages.AgeOf({.text = "b"}, kFirst + Seconds(3)), Seconds(2));
  ages.Update({{.text = "b"}}, kFirst + Seconds(4));
  ages.Update({{.text = "a"}, {.text = "b"}}, kFirst + Seconds(5));
  EXPECT_EQ(ages.AgeOf({.text = "a"}, kFirst + Seconds(5)), Seconds(0));
  EXPECT_EQ(ages.AgeOf({.text = "b"}, kFirst + Seconds(5)), Seconds(4));
}

TEST(ProblemAgesTest, FiguresMayChangeButNotWhichNodeItIs) {
  ProblemAges ages;
  ages.Update({{.text = "only 300 MiB are free"}, {.text = "no connection to n12"}}, kFirst);
  const Time later = kFirst + Seconds(5);
  ages.Update({{.text = "only 9 MiB are free"}, {.text = "no connection to n13"}}, later);
  EXPECT_EQ(ages.AgeOf({.text = "only 9 MiB are free"}, later), Seconds(5));
  EXPECT_EQ(ages.AgeOf({.text = "no connection to n13"}, later), Seconds(0));
}

TEST(ProblemAgesTest, AConnectionMayBeMissingForOneReasonAfterAnother) {
  ProblemAges ages;
  ages.Update({{v1::Problem::CODE_PEER_UNREACHABLE, "no connection to n2 at 10.0.0.2:7102: refused"}}, kFirst);
  const Time later = kFirst + Seconds(5);
  ages.Update({{v1::Problem::CODE_PEER_UNREACHABLE, "no connection to n2 at 10.0.0.2:7102: the peer has closed it"}},
              later);
  EXPECT_EQ(
      ages.AgeOf({v1::Problem::CODE_PEER_UNREACHABLE, "no connection to n2 at 10.0.0.2:7102: the peer has closed it"},
                 later),
      Seconds(5));
}

}  // namespace
}  // namespace decree::rpc
