#include "rpc/service/kv/service_time.h"

#include <gtest/gtest.h>

namespace decree::rpc {
namespace {

class ServiceTimeTest : public testing::Test {
 protected:
  void Take(int slots, Duration each) {
    for (int i = 0; i < slots; ++i, now_ += each) time_.Note(now_, now_ + each);
  }

  ServiceTime time_;
  Time now_;
};

TEST_F(ServiceTimeTest, AWriteThatHasWaitedNeedsTwiceTheUsualTime) {
  Take(10, Milliseconds(20));
  EXPECT_TRUE(time_.IsTooLate(Milliseconds(39), Seconds(1), false));
  EXPECT_FALSE(time_.IsTooLate(Milliseconds(41), Seconds(1), false));
}

TEST_F(ServiceTimeTest, AHiccupChangesNothing) {
  Take(10, Milliseconds(20));
  Take(2, Seconds(3));
  EXPECT_FALSE(time_.IsTooLate(Milliseconds(41), Seconds(1), false));
}

TEST_F(ServiceTimeTest, AfterASlowTimeAFreshWriteIsTried) {
  Take(10, Seconds(3));
  EXPECT_FALSE(time_.IsTooLate(Milliseconds(100), Milliseconds(1), false));
  EXPECT_TRUE(time_.IsTooLate(Milliseconds(100), Milliseconds(1), true));
  EXPECT_TRUE(time_.IsTooLate(Duration::zero(), Duration::zero(), false));
}

}  // namespace
}  // namespace decree::rpc
