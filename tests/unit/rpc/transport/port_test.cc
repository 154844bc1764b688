#include "rpc/transport/port.h"

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "decree/v1/kv.pb.h"
#include "paxos/base/posix_clock.h"
#include "rpc/common/channel_arguments.h"
#include "rpc/common/deadline.h"
#include "tests/unit/rpc/loop/loop_fixture.h"
#include "tests/unit/rpc/transport/caller.h"

namespace decree::rpc {
namespace {

// A call that says nothing.
class OpenCall final : public ServerCall::Handler {
 public:
  explicit OpenCall(std::unique_ptr<ServerCall> call) : call_(std::move(call)) {}
  ServerCall& call() { return *call_; }
  bool is_gone() const { return is_gone_; }

 private:
  void OnMessage() override {}
  void OnHalfClosed() override {}
  void OnWritten() override {}
  void OnGone() override { is_gone_ = true; }

  const std::unique_ptr<ServerCall> call_;
  bool is_gone_ = false;
};

constexpr char kMethod[] = "/test.Service/Method";

class PortTest : public testing::TestWithParam<std::string> {
 protected:
  explicit PortTest(size_t events_a_turn = EventLoop::kEventsMax) : loop_(clock_, events_a_turn) {}
  ~PortTest() override {
    port_->StopListening();
    port_->Shutdown();
    while (loop_.pending() > 0) Turn();
  }

  // False if this machine has no such address.
  bool Open(const std::string& address, const Callers::Limits& calls = {}, const RateLimiter::Limits& rates = {}) {
    port_ = std::make_unique<Port>(loop_, answers_,
                                   Port::Options{.address = address,
                                                 .purpose = "is for tests",
                                                 .rates = rates,
                                                 .calls = calls,
                                                 .message_bytes_max = kMessageBytesMax});
    if (!port_->Bind().ok()) return false;
    EXPECT_TRUE(port_->Serve().ok());
    port_->methods().Add<v1::PutRequest, v1::PutResponse>({.path = kMethod}, [this](std::unique_ptr<ServerCall> call) {
      ServerCall& begun = *call;
      open_.push_back(std::make_shared<OpenCall>(std::move(call)));
      begun.Begin(open_.back());
    });
    port_->Open();
    return true;
  }
  void Turn() { GoRound(loop_); }
  void Await(const Flag& flag) {
    while (!flag.is_set()) Turn();
  }

  const PosixClock clock_;
  EventLoop loop_;
  Budget answers_{loop_, {}};
  std::unique_ptr<Port> port_;
  std::vector<std::shared_ptr<OpenCall>> open_;
};

// What the listener calls a connection is what gRPC calls it.
TEST_P(PortTest, AConnectionIsEndedByTheNameThatItsCallsHave) {
  if (!Open(GetParam())) GTEST_SKIP() << "there is no " << GetParam() << " here";
  Caller caller(loop_, StrCat(GetParam().substr(0, GetParam().rfind(':')), ":", port_->number()));
  Caller::Call& call = caller.Begin(kMethod);
  while (open_.empty()) Turn();
  open_[0]->call().connection()->CutOff();
  EXPECT_EQ(caller.Status(call).error_code(), grpc::StatusCode::UNAVAILABLE);
  while (!open_[0]->is_gone()) Turn();
}

class CallsTest : public PortTest {
 protected:
  using PortTest::PortTest;
  std::string address() const { return StrCat("127.0.0.1:", port_->number()); }
};

TEST_F(CallsTest, AClientThatIsSentAwayKeepsItsCallAndBeginsNoOther) {
  ASSERT_TRUE(Open("127.0.0.1:0"));
  Caller caller(loop_, address());
  Caller::Call& under_way = caller.Begin(kMethod);
  while (open_.empty()) Turn();
  port_->StopAccepting();
  const std::jthread shutdown([this] { port_->Shutdown(DeadlineIn(Seconds(20))); });
  const Time until = loop_.Now() + Milliseconds(200);
  while (loop_.Now() < until) Turn();
  EXPECT_EQ(port_->CountUsage().connections, 1u);
  EXPECT_FALSE(open_[0]->call().is_ending());
  EXPECT_FALSE(caller.Status(caller.Begin(kMethod)).ok());
  EXPECT_EQ(open_.size(), 1u);
  open_[0]->call().End(grpc::Status::OK);
  EXPECT_TRUE(caller.Status(under_way).ok());
  while (!open_[0]->is_gone()) Turn();
  open_.clear();
}

TEST_F(CallsTest, ResetsTheBusiestConnectionAndSparesAQuietOne) {
  ASSERT_TRUE(Open("127.0.0.1:0"));
  Caller quiet(loop_, address());
  quiet.Begin(kMethod);
  while (open_.empty()) Turn();
  Caller busy(loop_, address());
  Caller::Call& call = busy.Begin(kMethod);
  for (int i = 0; i < 200; ++i) busy.Begin(kMethod);
  while (open_.size() < 202) Turn();
  port_->ResetBusiest();
  EXPECT_EQ(busy.Status(call).error_code(), grpc::StatusCode::UNAVAILABLE);
  EXPECT_FALSE(open_[0]->call().is_ending());
}

// gRPC resets such a stream while its message is still arriving.
TEST_F(CallsTest, LargeCallsThatAreRejectedUnreadKeepTheirConnection) {
  ASSERT_TRUE(Open("127.0.0.1:0"));
  Caller caller(loop_, address());
  caller.Begin(kMethod);
  while (open_.empty()) Turn();
  v1::PutRequest put;
  put.set_value(std::string(200'000, 'x'));
  for (int i = 0; i < 2500; ++i) {
    Caller::Call& call = caller.Send("/no.such/Method", put);
    ASSERT_EQ(caller.Status(call).error_code(), grpc::StatusCode::UNIMPLEMENTED) << i;
  }
  EXPECT_FALSE(open_[0]->call().is_ending());
}

TEST_F(CallsTest, WhatIsNotServedIsRefusedWithWhatThePortIsFor) {
  ASSERT_TRUE(Open("127.0.0.1:0"));
  Caller caller(loop_, address());
  const grpc::Status status = caller.Status(caller.Begin("/no.such/Method"));
  EXPECT_EQ(status.error_code(), grpc::StatusCode::UNIMPLEMENTED);
  EXPECT_EQ(status.error_message(), "/no.such/Method is not a method of this port; is for tests");
}

// Calls that say nothing are seen, and make room for others: first the connection that has the most.
TEST_F(CallsTest, CallsWithoutARequestMakeRoom) {
  ASSERT_TRUE(Open("127.0.0.1:0", {.calls = 10, .calls_of_one = 100}));
  Caller few(loop_, address());
  Caller many(loop_, address());
  // One client may have seven of ten.
  for (int i = 0; i < 3; ++i) few.Begin(kMethod);
  while (open_.size() < 3) Turn();
  std::vector<Caller::Call*> of_many;
  for (int i = 0; i < 4; ++i) of_many.push_back(&many.Begin(kMethod));
  while (open_.size() < 7) Turn();
  Caller newcomer(loop_, address());
  // There is room for several then.
  for (int i = 0; i < 4; ++i) newcomer.Begin(kMethod);
  while (open_.size() < 11) Turn();
  for (Caller::Call* const call : of_many) EXPECT_EQ(many.Status(*call).error_code(), grpc::StatusCode::UNAVAILABLE);
  for (size_t i = 0; i < open_.size(); ++i) EXPECT_EQ(open_[i]->call().is_ending(), i >= 3 && i < 7) << i;
}

TEST_F(CallsTest, WhenAllHaveRequestsOthersAreRefused) {
  ASSERT_TRUE(Open("127.0.0.1:0", {.calls = 4, .calls_of_one = 100}));
  Caller caller(loop_, address());
  // One client may have two of four.
  for (int i = 0; i < 2; ++i) caller.Begin(kMethod);
  while (open_.size() < 2) Turn();
  for (const auto& open : open_) open->call().SetBusy(true);
  Caller newcomer(loop_, address());
  const auto refused = newcomer.AnswerTo<v1::GetResponse>(newcomer.Begin(kMethod));
  EXPECT_EQ(refused.status.error_code(), grpc::StatusCode::UNAVAILABLE);
  EXPECT_EQ(refused.detail.reason(), v1::ErrorDetail::REASON_ASK_ANOTHER);
  EXPECT_EQ(refused.detail.outcome(), v1::ErrorDetail::OUTCOME_NOT_EXECUTED);
  for (const auto& open : open_) EXPECT_FALSE(open->call().is_ending());
  open_[0]->call().End(grpc::Status::OK);
  while (!open_[0]->is_gone()) Turn();
  open_.erase(open_.begin());
  newcomer.Begin(kMethod);
  while (open_.size() < 2) Turn();
}

TEST_F(CallsTest, AConnectionWithTooManyIsCutOff) {
  ASSERT_TRUE(Open("127.0.0.1:0", {.calls = 1000, .calls_of_one = 5}));
  Caller other(loop_, address());
  other.Begin(kMethod);
  while (open_.empty()) Turn();
  Caller caller(loop_, address());
  std::vector<Caller::Call*> calls;
  for (int i = 0; i < 6; ++i) calls.push_back(&caller.Begin(kMethod));
  for (Caller::Call* const call : calls) EXPECT_FALSE(caller.Status(*call).ok());
  EXPECT_FALSE(open_[0]->call().is_ending());
}

TEST_F(CallsTest, WhoIsCutOffOftenIsTurnedAwayForAWhile) {
  ASSERT_TRUE(Open("127.0.0.1:0", {.calls = 1000, .calls_of_one = 5}, {.per_second = 0.001, .burst = 100}));
  for (int i = 0; i < 2; ++i) {
    Caller caller(loop_, address());
    for (int j = 0; j < 6; ++j) caller.Begin(kMethod);
    while (open_.size() < 5 || !open_.back()->is_gone()) Turn();
    open_.clear();
  }
  Caller caller(loop_, address());
  EXPECT_EQ(caller.Status(caller.Begin(kMethod)).error_code(), grpc::StatusCode::UNAVAILABLE);
  EXPECT_TRUE(open_.empty());
  for (int i = 0; i < 5; ++i) Turn();
  EXPECT_THAT(port_->Problems(), testing::Contains(testing::HasSubstr("127.0.0.1 connects to")));
}

INSTANTIATE_TEST_SUITE_P(Addresses, PortTest, testing::Values("127.0.0.1:0", "[::1]:0"));

// Writes whenever it may.
class Talker final : public ServerCall::Handler {
 public:
  explicit Talker(std::unique_ptr<ServerCall> call) : call_(std::move(call)) {
    message_.set_value(std::string(1 << 20, 'x'));
  }
  ServerCall& call() { return *call_; }
  void WriteOn() {
    if (call_->is_writing() || call_->is_ending()) return;
    EXPECT_FALSE(std::exchange(awaits_written_, true)) << "a write has ended, and nobody was told";
    call_->Write(Payload::Encode(message_));
  }
  bool is_gone() const { return is_gone_; }

 private:
  void OnMessage() override {}
  void OnHalfClosed() override {}
  void OnWritten() override { awaits_written_ = false; }
  void OnGone() override { is_gone_ = true; }

  const std::unique_ptr<ServerCall> call_;
  v1::KeyValue message_;
  bool awaits_written_ = false;
  bool is_gone_ = false;
};

class CallsInShortTurnsTest : public CallsTest {
 protected:
  CallsInShortTurnsTest() : CallsTest(1) {}
};

// A write's end or the call's may be known first.
TEST_F(CallsInShortTurnsTest, WhenAWriteFailsTheCallIsEnding) {
  ASSERT_TRUE(Open("127.0.0.1:0"));
  std::shared_ptr<Talker> talker;
  port_->methods().Add<v1::PutRequest, v1::KeyValue>({.path = "/test.Service/Talk"},
                                                     [&](std::unique_ptr<ServerCall> call) {
                                                       ServerCall& begun = *call;
                                                       talker = std::make_shared<Talker>(std::move(call));
                                                       begun.Begin(talker);
                                                     });
  for (int round = 0; round < 50; ++round) {
    Caller caller(loop_, address());
    Caller::Call& call = caller.Begin("/test.Service/Talk");
    talker = nullptr;
    while (talker == nullptr) Turn();
    for (int turn = 0; !talker->is_gone(); ++turn) {
      if (turn == round % 7) call.context.TryCancel();
      talker->WriteOn();
      Turn();
    }
  }
  talker = nullptr;
}

}  // namespace
}  // namespace decree::rpc
