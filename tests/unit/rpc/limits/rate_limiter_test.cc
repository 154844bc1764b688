#include "rpc/limits/rate_limiter.h"

#include <gtest/gtest.h>

namespace decree::rpc {
namespace {

class RateLimiterTest : public testing::Test {
 protected:
  // How many of so many tries succeed.
  int Admit(const std::string& client, int tries) {
    int admitted = 0;
    for (int i = 0; i < tries; ++i) admitted += limiter_.Admit(client, now_) ? 1 : 0;
    return admitted;
  }

  Time now_{Seconds(1000)};
  RateLimiter limiter_{{.per_second = 10, .burst = 50}};
};

TEST_F(RateLimiterTest, ABurstIsAdmittedAndThenSoManyASecond) {
  EXPECT_EQ(Admit("a", 100), 50);
  now_ += Seconds(1);
  EXPECT_EQ(Admit("a", 100), 10);
  now_ += Milliseconds(150);
  EXPECT_EQ(Admit("a", 100), 1);
  now_ += Milliseconds(50);
  EXPECT_EQ(Admit("a", 100), 1);
  now_ += Seconds(3600);
  EXPECT_EQ(Admit("a", 100), 50);
}

TEST_F(RateLimiterTest, EachClientHasItsOwn) {
  EXPECT_EQ(Admit("a", 100), 50);
  EXPECT_EQ(Admit("b", 20), 20);
  now_ += Seconds(2);
  EXPECT_EQ(Admit("a", 100), 20);
  EXPECT_EQ(Admit("b", 100), 50);
}

TEST_F(RateLimiterTest, WhoIsTurnedAwayIsNotChargedForIt) {
  EXPECT_EQ(Admit("a", 1000), 50);
  now_ += Seconds(5);
  EXPECT_EQ(Admit("a", 100), 50);
}

TEST_F(RateLimiterTest, WhoIsChargedForMoreWaitsForLonger) {
  limiter_.Charge("a", 45, now_);
  EXPECT_EQ(Admit("a", 100), 5);
  limiter_.Charge("a", 10, now_);
  now_ += Seconds(1);
  EXPECT_EQ(Admit("a", 100), 0);
  now_ += Seconds(1);
  EXPECT_EQ(Admit("a", 100), 10);
}

TEST_F(RateLimiterTest, NobodyIsKeptOutForEver) {
  for (int i = 0; i < 1000; ++i) limiter_.Charge("a", 45, now_);
  now_ += Seconds(5);
  EXPECT_EQ(Admit("a", 1), 0);
  now_ += Seconds(1);
  EXPECT_EQ(Admit("a", 100), 10);
}

}  // namespace
}  // namespace decree::rpc
