#include "rpc/service/kv/write_line.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace decree::rpc {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class WriteLineTest : public testing::Test {
 protected:
  static constexpr Duration kTarget = Milliseconds(50);
  static constexpr WriteLine::Claim kStreamed{.origin = {1, 1}, .may_be_shed = false, .weight = 1};
  static constexpr WriteLine::Claim kSingle{.origin = {1, 1}, .may_be_shed = true, .weight = 1};

  struct Named final : WriteLine::Job {
    Named(WriteLineTest& of, std::string text) : test(of), name(std::move(text)) {}
    bool OnTurn(Time, bool is_crowded) override {
      test.crowded_.push_back(is_crowded);
      test.served_.push_back(name);
      return name != "gone";
    }
    void OnShed() override { test.shed_.push_back(name); }

    WriteLineTest& test;
    const std::string name;
  };

  std::shared_ptr<Named> Enter(const std::string& name, const WriteLine::Claim& claim) {
    const auto job = std::make_shared<Named>(*this, name);
    line_.Enter(job, claim, now_);
    return job;
  }
  void EnterMany(int count, const std::string& name, const WriteLine::Claim& claim) {
    for (int i = 0; i < count; ++i) Enter(name, claim);
  }
  std::vector<std::string> Serve(size_t weight) {
    line_.Serve({.weight = weight}, now_);
    line_.Shed(now_);
    return std::exchange(served_, {});
  }
  // Three come in each round, and one is served.
  void Overload(const WriteLine::Claim& claim, Duration duration) {
    for (const Time end = now_ + duration; now_ < end; now_ += Milliseconds(10)) {
      EnterMany(3, "load", claim);
      Serve(1);
    }
  }

  WriteLine line_{kTarget};
  Time now_ = Time(Seconds(100));
  std::vector<std::string> served_;
  std::vector<std::string> shed_;
  std::vector<bool> crowded_;
};

TEST_F(WriteLineTest, WhatFitsGoesInTheOrderOfArrival) {
  Enter("a", kStreamed);
  Enter("b", kStreamed);
  Enter("c", {.origin = {2, 2}, .weight = 1});
  EXPECT_THAT(Serve(3), ElementsAre("a", "b", "c"));
  EXPECT_EQ(line_.size(), 0u);
}

TEST_F(WriteLineTest, ARoundEndsAtEitherLimitAndTakesOneAtLeast) {
  EnterMany(5, "a", {.origin = {}, .weight = 10});
  EXPECT_EQ(Serve(1).size(), 1u);
  line_.Serve({.jobs = 3}, now_);
  EXPECT_EQ(line_.size(), 1u);
}

TEST_F(WriteLineTest, WhoHasGoneTakesNoRoom) {
  EnterMany(2, "gone", kStreamed);
  EnterMany(2, "a", kStreamed);
  EXPECT_THAT(Serve(1), ElementsAre("gone", "gone", "a"));
  Serve(1);
  EXPECT_THAT(crowded_, ElementsAre(true, true, true, false));
}

TEST_F(WriteLineTest, WhoLeavesHasNoTurnAndIsLetGo) {
  const auto sorted = Enter("sorted", {.origin = {2, 2}, .weight = 5});
  EnterMany(2, "a", kStreamed);
  EXPECT_THAT(Serve(1), ElementsAre("a"));
  const auto unsorted = Enter("unsorted", kStreamed);
  for (const auto& job : {sorted, unsorted, sorted}) line_.Leave(*job);
  EXPECT_EQ(sorted.use_count() + unsorted.use_count(), 2);
  EXPECT_THAT(Serve(100), ElementsAre("a"));
}

TEST_F(WriteLineTest, OneWithLittleWaitsForNoMoreThanARound) {
  EnterMany(1000, "many", kStreamed);
  Serve(10);
  Enter("other client", {.origin = {2, 2}, .weight = 1});
  Enter("other connection", {.origin = {1, 2}, .weight = 1});
  EXPECT_THAT(Serve(4), testing::IsSupersetOf({"other client", "other connection"}));
}

TEST_F(WriteLineTest, MoreConnectionsOrLargerWritesGainNoLargerShare) {
  for (uint32_t connection = 0; connection < 50; ++connection) {
    EnterMany(10, "connections", {.origin = {1, connection}, .weight = 1});
  }
  EnterMany(100, "large", {.origin = {2, 0}, .weight = 10});
  EnterMany(500, "small", {.origin = {3, 0}, .weight = 1});
  const std::vector<std::string> served = Serve(300);
  EXPECT_NEAR(std::ranges::count(served, "connections"), 100, 10);
  EXPECT_NEAR(std::ranges::count(served, "large"), 10, 1);
  EXPECT_NEAR(std::ranges::count(served, "small"), 100, 10);
}

TEST_F(WriteLineTest, ABurstIsServedInOrderAndWhole) {
  Enter("first", kSingle);
  EnterMany(39, "burst", kSingle);
  EXPECT_THAT(Serve(1), ElementsAre("first"));
  for (; line_.size() > 0; now_ += Milliseconds(10)) Serve(1);
  EXPECT_THAT(shed_, IsEmpty());
}

TEST_F(WriteLineTest, WhatHasGatheredDuringAHiccupIsNotShed) {
  EnterMany(5, "a", kSingle);
  now_ += Seconds(3);
  for (; line_.size() > 0; now_ += Milliseconds(10)) Serve(1);
  EXPECT_THAT(shed_, IsEmpty());
}

TEST_F(WriteLineTest, InOverloadTheNewestGoFirstAndTheLineStaysShort) {
  Overload(kSingle, 20 * kTarget);
  EXPECT_TRUE(line_.IsOverloaded(now_));
  EXPECT_LE(line_.size(), 10u) << "what is left of the last five rounds";
  Enter("newest", kSingle);
  EXPECT_THAT(Serve(1), ElementsAre("newest"));
}

TEST_F(WriteLineTest, InOverloadWhoHasNoChanceIsToldAtOnce) {
  Overload(kSingle, 20 * kTarget);
  Serve(10);
  shed_.clear();
  EnterMany(50, "older", kSingle);
  Enter("modest", {.origin = {1, 2}, .may_be_shed = true, .weight = 1});
  EnterMany(50, "streamed", kStreamed);
  EnterMany(25, "newer", kSingle);
  line_.Shed(now_);
  EXPECT_EQ(std::ranges::count(shed_, "older"), 50);
  EXPECT_NEAR(std::ranges::count(shed_, "newer"), 5, 2) << "enough are left for two rounds";
  EXPECT_THAT(shed_, testing::Each(testing::AnyOf("older", "newer")));
}

TEST_F(WriteLineTest, InOverloadWhoWasNotPassedOverIsServedHoweverLongTheRoundTook) {
  Overload(kSingle, 20 * kTarget);
  Enter("modest", {.origin = {2, 2}, .may_be_shed = true, .weight = 1});
  now_ += 4 * kTarget;
  EXPECT_THAT(Serve(2), testing::Contains("modest"));
}

TEST_F(WriteLineTest, AStreamKeepsItsOrderAndLosesNothing) {
  Overload(kSingle, 20 * kTarget);
  for (const char* const name : {"a", "b", "c"}) Enter(name, kStreamed);
  std::vector<std::string> streamed;
  for (; line_.size() > 0; now_ += 2 * kTarget) {
    for (const std::string& name : Serve(1)) {
      if (name != "load") streamed.push_back(name);
    }
  }
  EXPECT_THAT(streamed, ElementsAre("a", "b", "c"));
}

TEST_F(WriteLineTest, OverloadEndsWithItsCause) {
  Overload(kSingle, 20 * kTarget);
  Serve(100);
  now_ += 10 * kTarget;
  Enter("a", kSingle);
  Enter("b", kSingle);
  EXPECT_THAT(Serve(1), ElementsAre("a"));
}

}  // namespace
}  // namespace decree::rpc
