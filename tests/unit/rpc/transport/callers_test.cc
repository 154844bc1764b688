#include "rpc/transport/callers.h"

#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/rpc/loop/loop_fixture.h"

namespace decree::rpc {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class CallersTest : public testing::Test {
 protected:
  ~CallersTest() override {
    for (const auto& [connection, call] : calls_) connection->OnCallGone(*call, now_);
  }

  using Connection = std::shared_ptr<Callers::Connection>;

  // So many calls that say nothing; true if all were let in.
  bool Call(const std::string& address, int calls) {
    bool are_let_in = true;
    for (int i = 0; i < calls; ++i) {
      calls_.emplace_back(callers_.Find(address), std::make_unique<Callers::CallState>());
      calls_.back().first->OnCall(*calls_.back().second, now_);
      are_let_in = callers_.LetIn(*calls_.back().first, now_).ok() && are_let_in;
    }
    return are_let_in;
  }
  // From now on the newest calls are served.
  void Serve(size_t calls) {
    for (size_t i = 0; i < calls; ++i) {
      auto& [connection, call] = calls_[calls_.size() - 1 - i];
      connection->OnBusy(*call);
    }
  }
  // They have their answers, and do not take them.
  void Answer(size_t calls) {
    for (size_t i = 0; i < calls; ++i) {
      auto& [connection, call] = calls_[calls_.size() - 1 - i];
      connection->OnIdle(*call, now_);
    }
  }
  // The oldest calls are gone.
  void End(size_t calls) {
    for (size_t i = 0; i < calls; ++i) {
      calls_.front().first->OnCallGone(*calls_.front().second, now_);
      calls_.pop_front();
    }
  }

  ManualLoop loop_;
  Time now_{Seconds(1000)};
  Budget answers_{loop_.loop(), {}};
  Budget requests_{loop_.loop(), {}};
  std::vector<std::string> cut_off_;
  int drops_ = 0;
  ConnectionUse use_;  // of all
  Callers callers_{
      {.answers = answers_, .requests = requests_},
      {.calls = 100, .calls_held = 200, .calls_of_one = 1000, .unserved_of_one = 3000},
      {.disconnect = [this](const std::string& address) { cut_off_.push_back(address); },
       .use_of = [this](const std::string&) { return std::shared_ptr<ConnectionUse>(std::shared_ptr<void>(), &use_); },
       .drop_unread = [this] { ++drops_; }}};
  std::deque<std::pair<Connection, std::unique_ptr<Callers::CallState>>> calls_;
};

// gRPC takes its time to clear calls away, and may take in others meanwhile.
TEST_F(CallersTest, CallsOfCutOffConnectionsAreHeldUntilTheyAreGone) {
  const auto of = [](int host) { return StrCat("ipv4:10.0.0.", host, ":1"); };
  Call(of(1), 74);
  EXPECT_THAT(cut_off_, IsEmpty());
  Call(of(1), 1);
  EXPECT_THAT(cut_off_, ElementsAre(of(1)));
  Call(of(2), 75);
  EXPECT_THAT(cut_off_, ElementsAre(of(1), of(2)));
  EXPECT_EQ(callers_.calls(), 0u);
  EXPECT_EQ(drops_, 0);
  Call(of(3), 64);
  EXPECT_EQ(drops_, 1) << "more than 200 are held";
  for (const int host : {4, 5, 6}) Call(of(host), 20);
  EXPECT_EQ(drops_, 2) << "they still come";
  End(150);
  Call(of(7), 1);
  EXPECT_EQ(drops_, 2) << "there are not too many any more";
}

TEST_F(CallersTest, AClientThatHasItsShareIsRefusedAndNoOther) {
  Call("ipv4:10.0.0.1:1", 74);
  Serve(74);
  EXPECT_FALSE(Call("ipv4:10.0.0.1:2", 1));
  EXPECT_TRUE(Call("ipv4:10.0.0.2:1", 10));
  EXPECT_THAT(cut_off_, IsEmpty());
}

// However little it is.
TEST_F(CallersTest, WhoDoesNotTakeItsAnswersMakesRoomForItsOwnCalls) {
  Call("ipv4:10.0.0.1:1", 74);
  Serve(74);
  Answer(74);
  Call("ipv4:10.0.0.2:1", 10);
  EXPECT_THAT(cut_off_, IsEmpty());
  EXPECT_TRUE(Call("ipv4:10.0.0.1:2", 1));
  EXPECT_THAT(cut_off_, ElementsAre("ipv4:10.0.0.1:1"));
}

// So many clients leave no room for another.
TEST_F(CallersTest, WhereThereAreManyClientsTheOneWithTheMostMakesRoom) {
  Call("ipv4:10.0.0.1:1", 3);
  for (int i = 2; callers_.calls() < 99; ++i) Call(StrCat("ipv4:10.0.0.", i, ":1"), 1);
  EXPECT_THAT(cut_off_, IsEmpty());
  EXPECT_TRUE(Call("ipv4:10.0.1.1:1", 1));
  EXPECT_THAT(cut_off_, ElementsAre("ipv4:10.0.0.1:1"));
}

// Calls that have just begun have their request in a moment.
TEST_F(CallersTest, WhatIsIdleForLongMakesRoomFirst) {
  Call("ipv4:10.0.0.1:1", 10);
  now_ += Seconds(1);
  Call("ipv4:10.0.0.1:2", 64);
  EXPECT_THAT(cut_off_, IsEmpty());
  EXPECT_TRUE(Call("ipv4:10.0.0.1:3", 1));
  EXPECT_THAT(cut_off_, ElementsAre("ipv4:10.0.0.1:1"));
}

// However few of them there are at a time.
TEST_F(CallersTest, CallsThatEndOneAfterTheOtherWithoutARequestAreTooManySomeTime) {
  const Connection keep = callers_.Find("a");
  const auto call = [&](bool is_served) {
    const bool is_let_in = Call("a", 1);
    if (is_served) Serve(1);
    End(1);
    return is_let_in;
  };
  for (int i = 0; i < 5000; ++i) ASSERT_TRUE(call(i % 500 == 0)) << i;
  EXPECT_THAT(cut_off_, IsEmpty());
  for (int i = 0; i < 2500; ++i) ASSERT_TRUE(call(false)) << "a node that was paused finds many that were given up";
  for (int i = 0; i < 1000 && call(false); ++i) continue;
  EXPECT_THAT(cut_off_, ElementsAre("a"));
}

TEST_F(CallersTest, AConnectionIsInUseUntilItsAnswersHaveHadTimeToLeave) {
  Call("a", 2);
  EXPECT_FALSE(use_.is_busy);
  Serve(2);
  Answer(1);
  EXPECT_TRUE(use_.is_busy);
  Answer(2);
  EXPECT_FALSE(use_.is_busy);
  EXPECT_EQ(use_.busy_until.load(), now_);
}

TEST_F(CallersTest, AClientIsSaturatedWhileMostOfItsShareIsBeingServed) {
  const std::string address = "ipv4:10.0.0.1:1";
  ASSERT_TRUE(Call(address, 59));
  Serve(59);
  EXPECT_FALSE(callers_.IsSaturated(address, now_));
  ASSERT_TRUE(Call(address, 1));
  EXPECT_TRUE(callers_.IsSaturated("ipv4:10.0.0.1:2", now_));
  EXPECT_FALSE(callers_.IsSaturated("ipv4:10.0.0.2:1", now_));
  Answer(60);
  EXPECT_TRUE(callers_.IsSaturated(address, now_)) << "it has had no time to read the responses";
  EXPECT_FALSE(callers_.IsSaturated(address, now_ + Seconds(1))) << "idle calls must make room instead";
}

}  // namespace
}  // namespace decree::rpc
