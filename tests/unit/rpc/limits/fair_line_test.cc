#include "rpc/limits/fair_line.h"

#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace decree::rpc {
namespace {

using testing::ElementsAre;

class FairLineTest : public testing::Test {
 protected:
  FairLine::Ticket Enter(const std::string& client, const std::string& scan, bool is_wanted = true, size_t weight = 1) {
    return line_.Enter(client, weight, [this, scan, is_wanted] {
      if (is_wanted) begun_.push_back(scan);
      return is_wanted;
    });
  }

  FairLine line_{2};
  std::vector<std::string> begun_;
};

TEST_F(FairLineTest, ClientsHaveTurns) {
  for (const char* scan : {"a1", "a2", "a3", "a4", "a5"}) Enter("a", scan);
  for (const char* scan : {"b1", "b2"}) Enter("b", scan);
  Enter("c", "c1");
  EXPECT_THAT(begun_, ElementsAre("a1", "a2"));
  for (int i = 0; i < 6; ++i) line_.OnEnded(1);
  EXPECT_THAT(begun_, ElementsAre("a1", "a2", "a3", "b1", "c1", "a4", "b2", "a5"));
}

TEST_F(FairLineTest, WhatNobodyWaitsForTakesNoTurn) {
  for (const char* scan : {"a1", "a2"}) Enter("a", scan);
  for (int i = 0; i < 1000; ++i) Enter("a", "given up", false);
  Enter("a", "a3");
  line_.OnEnded(1);
  EXPECT_THAT(begun_, ElementsAre("a1", "a2", "a3"));
  line_.OnEnded(1);
  line_.OnEnded(1);
  Enter("a", "a4");
  EXPECT_EQ(begun_.back(), "a4");
}

TEST_F(FairLineTest, LightJobsDoNotPassAHeavyOne) {
  Enter("a", "a1");
  Enter("b", "heavy", true, 2);
  Enter("a", "a2");
  EXPECT_THAT(begun_, ElementsAre("a1"));
  line_.OnEnded(1);
  EXPECT_THAT(begun_, ElementsAre("a1", "heavy"));
}

TEST_F(FairLineTest, WhatIsWithdrawnNeverBegins) {
  const FairLine::Ticket begun = Enter("a", "a1", true, 2);
  line_.Withdraw("b", Enter("b", "b1"));
  Enter("a", "a2");
  line_.Withdraw("a", begun);
  line_.OnEnded(2);
  EXPECT_THAT(begun_, ElementsAre("a1", "a2"));
}

TEST_F(FairLineTest, JobsMayEndAsTheyBegin) {
  Enter("a", "first", true, 2);
  for (int i = 0; i < 100'000; ++i) line_.Enter("a", 1, [this] { return line_.OnEnded(1), true; });
  Enter("a", "last", true, 2);
  line_.OnEnded(2);
  EXPECT_THAT(begun_, ElementsAre("first", "last"));
}

}  // namespace
}  // namespace decree::rpc
