#include "rpc/limits/call_queue.h"

#include <string>

#include <gtest/gtest.h>

#include "tests/unit/rpc/loop/loop_fixture.h"

namespace decree::rpc {
namespace {

class CallQueueTest : public testing::Test {
 protected:
  // Each letter is a call, of the connection that its lower case names.
  void Arrive(const std::string& calls) {
    for (const char call : calls) {
      const std::string connection(1, static_cast<char>(std::tolower(call)));
      if (queue_.TryStart(connection)) {
        started_ += call;
      } else {
        queue_.Add(connection, manual_.loop().Now() + Seconds(1), weight_, [this, call] { started_ += call; });
      }
    }
  }
  std::string TakeStarted() { return std::exchange(started_, ""); }
  std::string NextIteration() {
    manual_.Pass(Milliseconds(1));
    return TakeStarted();
  }

  ManualLoop manual_;
  bool is_congested_ = false;
  size_t weight_ = 1;
  std::string started_;
  std::string saturated_;
  CallQueue queue_{manual_.loop(),
                   {.per_iteration = 3, .weight = 8, .waiting_per_connection = 6},
                   {.is_congested = [this] { return is_congested_; },
                    .is_saturated = [this](const std::string& connection) { return connection == saturated_; }}};
};

TEST_F(CallQueueTest, StartsALimitedNumberInEachIterationRoundRobinByConnection) {
  Arrive("aaaaAaAbc");
  manual_.Run();
  EXPECT_EQ(TakeStarted(), "aaa");
  EXPECT_EQ(NextIteration(), "abc");
  Arrive("d");
  EXPECT_EQ(NextIteration(), "Ada");
  EXPECT_EQ(NextIteration(), "A");
  Arrive("e");
  EXPECT_EQ(TakeStarted(), "e");
}

TEST_F(CallQueueTest, StartsNothingDuringACongestion) {
  is_congested_ = true;
  Arrive("ab");
  EXPECT_EQ(NextIteration(), "");
  is_congested_ = false;
  EXPECT_EQ(NextIteration(), "ab");
}

TEST_F(CallQueueTest, OthersPassASaturatedConnectionUntilItsCallsAreOverdue) {
  saturated_ = "a";
  Arrive("abb");
  EXPECT_EQ(NextIteration(), "bb");
  manual_.Pass(Milliseconds(500));
  Arrive("A");
  EXPECT_EQ(NextIteration(), "");
  manual_.Pass(Milliseconds(500));
  EXPECT_EQ(TakeStarted(), "a");
  saturated_.clear();
  EXPECT_EQ(NextIteration(), "A");
}

TEST_F(CallQueueTest, HoldsFewerLargeCalls) {
  is_congested_ = true;
  weight_ = 4;
  Arrive("abc");
  EXPECT_EQ(TakeStarted(), "c");
}

TEST_F(CallQueueTest, AtItsLimitsTheSendersOldestCallStarts) {
  is_congested_ = true;
  Arrive("Aaaaaaa");
  EXPECT_EQ(TakeStarted(), "A");
  Arrive("Bbbc");
  EXPECT_EQ(TakeStarted(), "Bc");
  EXPECT_EQ(queue_.size(), 8U);
  is_congested_ = false;
  EXPECT_EQ(NextIteration(), "aba");
}

}  // namespace
}  // namespace decree::rpc
