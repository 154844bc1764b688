#include "rpc/api/native/stream_lag.h"

#include <gtest/gtest.h>

namespace decree::rpc {
namespace {

class StreamLagTest : public testing::Test {
 protected:
  // The node holds the stream up, and then waits for a batch that was sent so long after the last. Returns its lag.
  int64_t Next(int64_t held_ms, int64_t awaited_ms, int64_t sent_after_ms) {
    now_ += Milliseconds(held_ms);
    lag_.OnReading(now_);
    now_ += Milliseconds(awaited_ms);
    sent_at_us_ += static_cast<uint64_t>(sent_after_ms * 1000);
    return ToMilliseconds(lag_.OnBatch(sent_at_us_, now_));
  }
  void SetUp() override { EXPECT_EQ(Next(0, 0, 0), 0); }

  StreamLag lag_;
  Time now_ = Time(Seconds(5));
  uint64_t sent_at_us_ = 777'000'000'000;
};

TEST_F(StreamLagTest, GrowsWhileTheStreamIsHeldUpAndShrinksAsItCatchesUp) {
  EXPECT_EQ(Next(300, 0, 100), 200);
  EXPECT_EQ(Next(300, 0, 100), 400);
  EXPECT_EQ(Next(0, 0, 300), 100);
  EXPECT_EQ(Next(0, 0, 300), 0);
}

TEST_F(StreamLagTest, AClientThatSendsRarelyHasNone) { EXPECT_EQ(Next(300, 700, 1000), 0); }

TEST_F(StreamLagTest, AClockThatHasStoodStillCostsLittleAndNotForLong) {
  EXPECT_LE(Next(0, 1000, 1), 20);
  EXPECT_EQ(Next(0, 2000, 2000), 0);
}

TEST_F(StreamLagTest, AClockThatRunsSlowAddsUpToNothing) {
  for (int i = 0; i < 1000; ++i) ASSERT_EQ(Next(1, 999, 995), 0);
}

TEST_F(StreamLagTest, NonsenseIsIgnored) {
  EXPECT_EQ(Next(300, 0, 100), 200);
  EXPECT_EQ(Next(300, 0, -100), 0);
  for (const uint64_t claim : {UINT64_MAX, uint64_t{1} << 63, uint64_t{0}, uint64_t{0}}) {
    now_ += Seconds(1);
    lag_.OnReading(now_);
    EXPECT_EQ(lag_.OnBatch(claim, now_), Duration::zero());
  }
}

}  // namespace
}  // namespace decree::rpc
