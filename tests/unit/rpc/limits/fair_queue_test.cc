#include "rpc/limits/fair_queue.h"

#include <string>

#include <gtest/gtest.h>

namespace decree::rpc {
namespace {

class FairQueueTest : public testing::Test {
 protected:
  struct Member {
    char name;
    size_t weight = 1;
    FairPosition position;
  };

  void Join(Member& member) { member.position = queue_.Join(member, member.weight); }
  std::string Serve(int jobs) {
    std::string order;
    for (int i = 0; i < jobs; ++i) {
      Member& next = queue_.Next();
      order += next.name;
      next.position = queue_.Charge(next.position, next.weight);
    }
    return order;
  }

  FairQueue<Member> queue_;
  Member a_{'a'}, b_{'b'}, c_{'c'};
};

TEST_F(FairQueueTest, ServesEqualWeightsRoundRobin) {
  Join(a_);
  Join(b_);
  EXPECT_EQ(Serve(3), "aba");
  Join(c_);
  EXPECT_EQ(Serve(4), "bacb");
  queue_.Leave(a_.position);
  EXPECT_EQ(Serve(3), "cbc");
}

TEST_F(FairQueueTest, ServesHeavyJobsLessOften) {
  b_.weight = 3;
  Join(a_);
  Join(b_);
  EXPECT_EQ(Serve(8), "aabaaaba");
}

TEST_F(FairQueueTest, ASkippedMemberKeepsItsPositionAndGainsNoCredit) {
  Join(a_);
  Join(b_);
  for (int i = 0; i < 5; ++i) {
    ASSERT_EQ(queue_.After(a_.position), &b_);
    b_.position = queue_.Charge(b_.position);
  }
  EXPECT_EQ(queue_.After(b_.position), nullptr);
  EXPECT_EQ(Serve(4), "abab");
}

}  // namespace
}  // namespace decree::rpc
