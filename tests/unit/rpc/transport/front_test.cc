// Calls whose gRPC work runs on front threads, and the queue in which new calls wait.

#include <memory>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "decree/v1/kv.pb.h"
#include "rpc/common/channel_arguments.h"
#include "rpc/transport/port.h"
#include "rpc/transport/unary_call.h"
#include "tests/unit/rpc/transport/caller.h"

namespace decree::rpc {
namespace {

constexpr char kEcho[] = "/test.Service/Echo";
constexpr char kHealth[] = "/test.Service/Health";
constexpr char kStream[] = "/test.Service/Stream";
constexpr char kLongLived[] = "/test.Service/LongLived";

// Reads and writes only when the test says so.
class ManualCall final : public ServerCall::Handler {
 public:
  explicit ManualCall(std::unique_ptr<ServerCall> call) : wire(std::move(call)) {}

  const std::unique_ptr<ServerCall> wire;
  std::vector<std::string> keys;
  int writes = 0;
  bool is_half_closed = false;
  bool is_gone = false;

 private:
  void OnMessage() override {
    v1::PutRequest request;
    EXPECT_TRUE(wire->TakeRequest(request));
    keys.push_back(request.key());
  }
  void OnHalfClosed() override { is_half_closed = true; }
  void OnWritten() override { ++writes; }
  void OnGone() override { is_gone = true; }
};

v1::PutRequest PutOf(const std::string& key) {
  v1::PutRequest request;
  request.set_key(key);
  return request;
}

// The parameter is the number of front threads.
class FrontTest : public testing::TestWithParam<size_t> {
 protected:
  explicit FrontTest(const CallQueue::Limits& queue = {})
      : port_(loop_, answers_,
              {.address = "127.0.0.1:0",
               .message_bytes_max = kMessageBytesMax,
               .memory_max = 64 << 20,
               .queue = queue,
               .front_threads = GetParam()}) {
    if (GetParam() > 0) loop_.PollOnThread("peer");
    EXPECT_TRUE(port_.Bind().ok());
    EXPECT_TRUE(port_.Serve().ok());
    for (const Method& method :
         {Method{.path = kEcho, .request_bytes_max = 1 << 20, .request_fields_max = 1000},
          Method{.path = kHealth, .access = Access::kPublic}, Method{.path = kLongLived, .is_long_lived = true}}) {
      OfferUnary<v1::PutRequest, v1::KeyValue>(port_.methods(), method, nullptr, [this](const auto& call) {
        ++served_;
        call->response().set_key(call->request().key());
        call->Finish();
      });
    }
    const Method stream{.path = kStream, .request_bytes_max = 1 << 20};
    port_.methods().Add<v1::PutRequest, v1::KeyValue>(stream, [this](std::unique_ptr<ServerCall> call) {
      stream_ = std::make_shared<ManualCall>(std::move(call));
      stream_->wire->Begin(stream_);
    });
    port_.Open();
    caller_.emplace(loop_, StrCat("127.0.0.1:", port_.number()), [this] { Turn(); });
  }
  ~FrontTest() override {
    caller_.reset();
    port_.StopListening();
    port_.Shutdown();
    while (loop_.pending() > 0) Turn();
  }

  void Turn() {
    loop_.Poll(loop_.Now() + Milliseconds(1));
    if (runs_timers_) loop_.timers().RunDue(loop_.Now());
  }
  Caller::Answer<v1::KeyValue> Ask(const char* method, const v1::PutRequest& request) {
    return caller_->AnswerTo<v1::KeyValue>(caller_->Send(method, request));
  }
  Caller::Call& OpenStream() {
    Caller::Call& call = caller_->Begin(kStream);
    while (stream_ == nullptr) Turn();
    return call;
  }
  void ReadOne() {
    const size_t before = stream_->keys.size();
    stream_->wire->Read();
    EXPECT_EQ(stream_->keys.size(), before) << "a message never arrives within Read";
    while (stream_->keys.size() == before && !stream_->is_half_closed) Turn();
  }

  ShiftedClock clock_;
  EventLoop loop_{clock_};
  Budget answers_{loop_, {}};
  Port port_;
  std::shared_ptr<ManualCall> stream_;
  std::optional<Caller> caller_;
  int served_ = 0;
  bool runs_timers_ = true;
};

INSTANTIATE_TEST_SUITE_P(FrontThreads, FrontTest, testing::Values(0, 1, 4));

TEST_P(FrontTest, ServesSmallAndLargeRequestsInAnyOrder) {
  for (const size_t bytes : {1, 0, 10, 500'000, 1, 9000, 1}) {
    const std::string key(bytes, 'k');
    const auto answer = Ask(kEcho, PutOf(key));
    ASSERT_TRUE(answer.status.ok()) << answer.status.error_message();
    EXPECT_EQ(answer.response.key(), key);
  }
}

TEST_P(FrontTest, AppliesTheMethodsLimitsToARequestThatWasReadEarly) {
  ASSERT_TRUE(Ask(kEcho, PutOf("small")).status.ok());
  v1::PutRequest many = PutOf("many");
  for (int i = 0; i < 500; ++i) many.GetReflection()->MutableUnknownFields(&many)->AddVarint(1000, 1);
  EXPECT_EQ(Ask(kEcho, many).response.key(), "many");
  EXPECT_EQ(Ask(kHealth, many).status.error_code(), grpc::StatusCode::INVALID_ARGUMENT);
  EXPECT_EQ(Ask(kHealth, PutOf(std::string(5000, 'k'))).status.error_code(), grpc::StatusCode::INVALID_ARGUMENT);
}

TEST_P(FrontTest, AStreamGetsEachMessageOnceAndOnlyWhenItAsks) {
  Caller::Call& call = OpenStream();
  std::vector<std::string> sent;
  for (int i = 0; i < 400; ++i) caller_->Write(call, PutOf(sent.emplace_back(StrCat(i))));
  call.stream->WritesDone(loop_.Tag(call.sent));
  for (size_t i = 1; i <= sent.size(); ++i) {
    ReadOne();
    if (i % 50 == 0) Turn();
    ASSERT_EQ(stream_->keys.size(), i);
  }
  EXPECT_EQ(stream_->keys, sent);
  EXPECT_FALSE(stream_->is_half_closed);
  ReadOne();
  EXPECT_TRUE(stream_->is_half_closed);
  while (!call.sent.is_set()) Turn();
}

TEST_P(FrontTest, AStreamThatEndsWithUnreadMessagesIsGone) {
  Caller::Call& call = OpenStream();
  for (int i = 0; i < 10; ++i) caller_->Write(call, PutOf("k"));
  for (int i = 0; i < 3; ++i) ReadOne();
  stream_->wire->Read();
  stream_->wire->Fail(Overloaded("enough"));
  EXPECT_EQ(caller_->Status(call).error_message(), "enough");
  while (!stream_->is_gone) Turn();
  EXPECT_EQ(stream_->keys.size(), 3U);
}

TEST_P(FrontTest, WritesSeveralMessagesAtOnceAndInOrder) {
  Caller::Call& call = OpenStream();
  for (int write = 1; write <= 2; ++write) {
    std::vector<Payload> messages;
    for (size_t i = 0; i < 300; ++i) {
      v1::PutRequest message = PutOf(std::string(i * 10, 'k'));
      messages.push_back(i % 2 == 0 ? Payload::Take(message) : Payload::Encode(message));
    }
    stream_->wire->Write(std::move(messages));
    for (size_t i = 0; i < 300; ++i) {
      v1::PutRequest message;
      ASSERT_TRUE(caller_->Read(call, message));
      ASSERT_EQ(message.key().size(), i * 10);
    }
    while (stream_->writes < write) Turn();
  }
}

using EarlyReadTest = FrontTest;
INSTANTIATE_TEST_SUITE_P(FrontThreads, EarlyReadTest, testing::Values(1));

// A request that exceeds the flow control window is sent in full only if the server reads it.
TEST_P(EarlyReadTest, SmallRequestsEarnEarlyReadsAndALargeOneEndsThem) {
  const grpc::ByteBuffer large = Caller::Bytes(PutOf(std::string(900'000, 'k')));
  const auto send_large = [&]() -> Caller::Call& {
    stream_ = nullptr;
    Caller::Call& call = OpenStream();
    while (!call.begun.is_set()) Turn();
    call.stream->Write(large, loop_.Tag(call.sent));
    return call;
  };
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(Ask(kEcho, PutOf("small")).status.ok());
  const Caller::Call& early = send_large();
  while (!early.sent.is_set()) Turn();
  ReadOne();

  const Caller::Call& late = send_large();
  for (int i = 0; i < 20; ++i) ASSERT_TRUE(Ask(kHealth, PutOf("")).status.ok());
  EXPECT_FALSE(late.sent.is_set());
  ReadOne();
  while (!late.sent.is_set()) Turn();
}

// Every call that may wait does so, until the test lets the timers run.
class WaitingCallsTest : public FrontTest {
 protected:
  WaitingCallsTest() : FrontTest({.per_iteration = 1}) { runs_timers_ = false; }

  // Returns a call that waits, and so do all later ones.
  Caller::Call& Fill(Duration timeout) {
    for (;;) {
      for (int i = 0; i < 8; ++i) caller_->Begin(kStream);
      for (int i = 0; i < 8; ++i) Turn();
      if (port_.CountUsage().calls_waiting > 0) break;
    }
    Caller::Call& call = caller_->Send(kEcho, PutOf("waits"), timeout);
    // The connection's calls arrive in order.
    EXPECT_TRUE(Ask(kHealth, PutOf("")).status.ok()) << "a health check does not wait";
    EXPECT_EQ(served_, 1);
    return call;
  }
};

INSTANTIATE_TEST_SUITE_P(FrontThreads, WaitingCallsTest, testing::Values(0, 1));

TEST_P(WaitingCallsTest, ACallWithEnoughTimeLeftIsServed) {
  Caller::Call& call = Fill(Seconds(1000));
  clock_.Pass(Seconds(1));
  runs_timers_ = true;
  EXPECT_EQ(caller_->AnswerTo<v1::KeyValue>(call).response.key(), "waits");
}

TEST_P(WaitingCallsTest, ACallThatWouldEndTooLateIsRejectedUnread) {
  Caller::Call& call = Fill(Seconds(1000));
  clock_.Pass(Seconds(50));
  runs_timers_ = true;
  const auto answer = caller_->AnswerTo<v1::KeyValue>(call);
  EXPECT_EQ(answer.status.error_code(), grpc::StatusCode::RESOURCE_EXHAUSTED);
  EXPECT_EQ(answer.detail.SerializeAsString(), Overloaded("").ToDetail().SerializeAsString());
  EXPECT_EQ(served_, 1);
  EXPECT_TRUE(port_.IsOverloaded());
}

TEST_P(WaitingCallsTest, ALongLivedStreamThatHasWaitedTooLongIsSentElsewhere) {
  Fill(Seconds(1000));
  Caller::Call& watch = caller_->Begin(kLongLived);
  EXPECT_TRUE(Ask(kHealth, PutOf("")).status.ok());
  clock_.Pass(Seconds(5));
  runs_timers_ = true;
  EXPECT_EQ(caller_->Status(watch).error_code(), grpc::StatusCode::UNAVAILABLE);
}

TEST_P(WaitingCallsTest, ACancelledCallIsDiscarded) {
  Caller::Call& call = Fill(Seconds(1000));
  call.context.TryCancel();
  EXPECT_TRUE(Ask(kHealth, PutOf("")).status.ok());
  runs_timers_ = true;
  while (port_.CountUsage().calls_waiting > 0) Turn();
  EXPECT_EQ(Ask(kEcho, PutOf("next")).response.key(), "next");
  EXPECT_EQ(served_, 3);
}

}  // namespace
}  // namespace decree::rpc
