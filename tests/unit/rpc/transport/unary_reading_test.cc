// How requests of unary calls come in, at a port as nodes have it.

#include "rpc/transport/unary_reading.h"

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "decree/v1/kv.pb.h"
#include "rpc/common/channel_arguments.h"
#include "rpc/transport/port.h"
#include "rpc/transport/unary_call.h"
#include "tests/unit/rpc/transport/caller.h"

namespace decree::rpc {
namespace {

constexpr char kPut[] = "/test.Service/Put";
constexpr size_t kKiB = 1 << 10;
// So many requests of a connection of which nothing is known are read at a time.
constexpr size_t kUnknownAtATime = 4;

v1::PutRequest RequestOf(size_t bytes) {
  v1::PutRequest request;
  request.set_value(std::string(bytes, 'x'));
  return request;
}

class UnaryReadingTest : public testing::Test {
 protected:
  UnaryReadingTest() {
    EXPECT_TRUE(port_.Bind().ok());
    EXPECT_TRUE(port_.Serve().ok());
    OfferUnary<v1::PutRequest, v1::PutResponse>(port_.methods(),
                                                {.path = kPut, .request_bytes_max = kClientMessageBytesMax},
                                                &admission_, [this](const auto& call) { served_.push_back(call); });
    port_.Open();
  }
  ~UnaryReadingTest() override {
    served_.clear();
    port_.StopListening();
    port_.Shutdown();
    while (loop_.pending() > 0) GoRound(loop_);
  }

  std::string address() const { return StrCat("127.0.0.1:", port_.number()); }
  // So many that say nothing, until they have arrived.
  std::vector<Caller::Call*> BeginSilent(Caller& caller, size_t count) {
    const size_t before = port_.CountUsage().calls;
    std::vector<Caller::Call*> calls;
    for (size_t i = 0; i < count; ++i) calls.push_back(&caller.Begin(kPut));
    while (port_.CountUsage().calls < before + count) GoRound(loop_);
    return calls;
  }
  // Until so many were served.
  void AwaitServed(size_t count) {
    while (served_.size() < count) GoRound(loop_);
  }
  // Nothing more is served though it had its time.
  void ExpectServed(size_t count) {
    const Time end = loop_.Now() + Milliseconds(50);
    while (loop_.Now() < end) GoRound(loop_);
    EXPECT_EQ(served_.size(), count);
  }
  void AwaitWaiting(size_t count) {
    while (admission_.waiting() < count) GoRound(loop_);
  }
  void Answer(size_t served) {
    served_[served]->Finish();
    served_[served] = nullptr;
  }

  ShiftedClock clock_;
  EventLoop loop_{clock_};
  Budget answers_{loop_, {}};
  Admission admission_{loop_, {.requests_max = 100, .bytes_max = 300 * kKiB}};
  Port port_{
      loop_,
      answers_,
      {.address = "127.0.0.1:0", .purpose = "is for tests", .calls_told = 1000, .message_bytes_max = kMessageBytesMax}};
  std::vector<CallPtr<v1::PutRequest, v1::PutResponse>> served_;
};

TEST_F(UnaryReadingTest, ACallKnowsItsMetadataAndItsMethodsDefaultTimeout) {
  Caller caller(loop_, address());
  caller.Send(kPut, RequestOf(10));
  AwaitServed(1);
  caller.metadata = {{"token", "secret"}, {"hasleader", "true"}};
  caller.Send(kPut, RequestOf(10), Seconds(100));
  AwaitServed(2);
  EXPECT_EQ(served_[0]->TimeLeft(), Seconds(5));
  EXPECT_EQ(served_[0]->Identity().token, "");
  EXPECT_FALSE(served_[0]->Identity().requires_leader);
  EXPECT_GT(served_[1]->TimeLeft(), Seconds(5));
  EXPECT_EQ(served_[1]->Identity().token, "secret");
  EXPECT_TRUE(served_[1]->Identity().requires_leader);
  EXPECT_EQ(served_[1]->Identity().user, "") << "it has no certificate";
}

TEST_F(UnaryReadingTest, AFewOfAFreshConnectionAreReadAtATime) {
  Caller caller(loop_, address());
  const std::vector<Caller::Call*> silent = BeginSilent(caller, kUnknownAtATime);
  caller.Send(kPut, RequestOf(10));
  ExpectServed(0);
  // Others do not wait for that.
  Caller other(loop_, address());
  other.Send(kPut, RequestOf(10));
  AwaitServed(1);
  silent[0]->context.TryCancel();
  AwaitServed(2);
}

TEST_F(UnaryReadingTest, AsManyAreReadAsTheLastOnesWereSmall) {
  Caller caller(loop_, address());
  caller.Send(kPut, RequestOf(10));
  AwaitServed(1);
  BeginSilent(caller, 5 * kUnknownAtATime);
  caller.Send(kPut, RequestOf(10));
  AwaitServed(2);
}

TEST_F(UnaryReadingTest, AfterALargeOneAFewAreReadAtATime) {
  Caller caller(loop_, address());
  // A connection without a call is forgotten.
  BeginSilent(caller, 1);
  caller.Send(kPut, RequestOf(1024 * kKiB));
  AwaitServed(1);
  Answer(0);
  while (port_.CountUsage().calls > 1) GoRound(loop_);
  BeginSilent(caller, 4);
  caller.Send(kPut, RequestOf(10));
  ExpectServed(1);
}

TEST_F(UnaryReadingTest, AllSmallRequestsOfAConnectionMayWait) {
  Caller caller(loop_, address());
  const std::vector<Caller::Call*> silent = BeginSilent(caller, 300);
  caller.Send(kPut, RequestOf(10));
  ExpectServed(0);
  for (Caller::Call* const call : silent) call->context.TryCancel();
  AwaitServed(1);
}

TEST_F(UnaryReadingTest, MoreThanMayWaitAreRefused) {
  Caller caller(loop_, address());
  BeginSilent(caller, 1);
  caller.Send(kPut, RequestOf(1024 * kKiB));
  AwaitServed(1);
  BeginSilent(caller, 256);
  for (int i = 0; i < 50; ++i) caller.Begin(kPut);
  const grpc::Status status = caller.Status(caller.Begin(kPut));
  EXPECT_EQ(status.error_code(), grpc::StatusCode::RESOURCE_EXHAUSTED) << status.error_message();
}

TEST_F(UnaryReadingTest, WhatFindsNoPlaceWaitsForOne) {
  Caller caller(loop_, address());
  for (int i = 0; i < 3; ++i) caller.Send(kPut, RequestOf(200 * kKiB));
  AwaitServed(1);
  AwaitWaiting(2);
  // One for which there is room stands behind them.
  Caller other(loop_, address());
  other.Send(kPut, RequestOf(10));
  AwaitWaiting(3);
  ExpectServed(1);
  Answer(0);
  AwaitServed(2);
  EXPECT_GT(served_[1]->request().value().size(), 10u);
  Answer(1);
  AwaitServed(3);
}

TEST_F(UnaryReadingTest, WhoeverHasGoneHoldsNothingInTheLine) {
  Caller caller(loop_, address());
  caller.Send(kPut, RequestOf(200 * kKiB));
  AwaitServed(1);
  std::vector<Caller::Call*> gone;
  for (int i = 0; i < 4; ++i) gone.push_back(&caller.Send(kPut, RequestOf(1024 * kKiB)));
  AwaitWaiting(4);
  for (Caller::Call* const call : gone) {
    call->context.TryCancel();
    caller.Status(*call);
  }
  // It is read, though the line is as long as it was.
  caller.Send(kPut, RequestOf(10));
  AwaitWaiting(5);
}

// The requests that keep others waiting are whole, and it is not their senders' fault.
TEST_F(UnaryReadingTest, WhoWaitsForAPlaceIsNotCutOff) {
  std::vector<std::unique_ptr<Caller>> callers;
  std::vector<Caller::Call*> calls;
  callers.push_back(std::make_unique<Caller>(loop_, address()));
  callers[0]->Send(kPut, RequestOf(200 * kKiB));
  AwaitServed(1);
  // With large requests an address may hold half of the room.
  while (admission_.waiting() < 36) {
    callers.push_back(std::make_unique<Caller>(loop_, address()));
    for (int i = 0; i < 3; ++i) {
      calls.push_back(&callers.back()->Send(kPut, RequestOf(1024 * kKiB)));
      AwaitWaiting(calls.size());
    }
  }
  // The last connection's first request is read; now that it is known for large ones, the second is not.
  callers.push_back(std::make_unique<Caller>(loop_, address()));
  callers.back()->Send(kPut, RequestOf(1024 * kKiB));
  AwaitWaiting(37);
  callers.back()->Send(kPut, RequestOf(1024 * kKiB));
  for (int second = 0; second < 15; ++second) {
    clock_.Pass(Seconds(1));
    ExpectServed(1);
  }
  EXPECT_EQ(admission_.waiting(), 37u);
  EXPECT_EQ(port_.CountUsage().calls, 39u);
}

TEST_F(UnaryReadingTest, WhoeverHasGoneGivesItsTurnToOthers) {
  Caller caller(loop_, address());
  caller.Send(kPut, RequestOf(200 * kKiB));
  AwaitServed(1);
  Caller::Call& gone = caller.Send(kPut, RequestOf(201 * kKiB));
  AwaitWaiting(1);
  caller.Send(kPut, RequestOf(202 * kKiB));
  AwaitWaiting(2);
  gone.context.TryCancel();
  EXPECT_EQ(caller.Status(gone).error_code(), grpc::StatusCode::CANCELLED);
  ExpectServed(1);
  Answer(0);
  AwaitServed(2);
  EXPECT_EQ(served_[1]->request().value().size(), 202 * kKiB);
}

TEST_F(UnaryReadingTest, WhereThereAreTooManyRequestsItIsServedWithoutAPlace) {
  std::vector<Admission::Place> places;
  const Admission::ClientPtr client = admission_.Find("127.0.0.1");
  while (!admission_.HasAllRequests(*client)) places.push_back(admission_.Enter(client, 1));
  Caller caller(loop_, address());
  caller.Send(kPut, RequestOf(10));
  AwaitServed(1);
  EXPECT_FALSE(served_[0]->has_place());
}

TEST_F(UnaryReadingTest, AmongThoseThatTakeAllPlacesItWaitsForOne) {
  std::vector<Admission::Place> places;
  const Admission::ClientPtr client = admission_.Find("127.0.0.1");
  bool has_more = true;
  const std::function<void()> pipeline = [&] {
    while (Admission::Place place = admission_.Enter(client, 1)) places.push_back(std::move(place));
    if (has_more) admission_.Await(client, pipeline);
  };
  pipeline();
  Caller caller(loop_, address());
  caller.Send(kPut, RequestOf(10));
  AwaitWaiting(2);
  places.clear();
  ExpectServed(0);
  has_more = false;
  places.clear();
  AwaitServed(1);
  EXPECT_TRUE(served_[0]->has_place());
}

TEST_F(UnaryReadingTest, WhatWaitsToBeReadIsRefusedAtTheEnd) {
  Caller caller(loop_, address());
  BeginSilent(caller, kUnknownAtATime);
  Caller::Call& waits = caller.Send(kPut, RequestOf(10));
  ExpectServed(0);
  port_.StopListening();
  EXPECT_EQ(caller.Status(waits).error_code(), grpc::StatusCode::RESOURCE_EXHAUSTED);
}

}  // namespace
}  // namespace decree::rpc
