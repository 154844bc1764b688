#include "rpc/transport/stream.h"

#include <memory>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "decree/v1/kv.pb.h"
#include "rpc/common/channel_arguments.h"
#include "rpc/transport/port.h"
#include "tests/unit/rpc/transport/caller.h"

namespace decree::rpc {
namespace {

// Keeps the keys that arrive, and owes one response for each until the test sends it.
class OwingStream final : public Stream<v1::GetRequest, v1::RangeResponse> {
 public:
  OwingStream(StreamGroup& group, std::unique_ptr<ServerCall> call) : Stream(group, std::move(call)) {}

  void RespondInBatch() {
    Append(taker().Charge(100)).add_kvs()->set_key(owed.front());
    owed.erase(owed.begin());
  }
  void RespondAlone() {
    v1::RangeResponse response;
    response.add_kvs()->set_key(owed.front());
    owed.erase(owed.begin());
    Send(response);
  }

  std::vector<std::string> owed;

 private:
  void OnMessage() override {
    v1::GetRequest request;
    if (!Take(request)) return;
    owed.push_back(request.key());
    Read();
  }
  bool OwesResponses() const override { return !owed.empty(); }
};

// The parameter is the number of front threads.
class StreamTest : public testing::TestWithParam<size_t> {
 protected:
  static constexpr char kShort[] = "/test.Service/Short";
  static constexpr char kLongLived[] = "/test.Service/LongLived";

  StreamTest() {
    EXPECT_TRUE(port_.Bind().ok());
    EXPECT_TRUE(port_.Serve().ok());
    for (const Method& method : {Method{.path = kShort}, Method{.path = kLongLived, .is_long_lived = true}}) {
      port_.methods().Add<v1::GetRequest, v1::RangeResponse>(method, [this](std::unique_ptr<ServerCall> call) {
        streams_.push_back(std::make_shared<OwingStream>(group_, std::move(call)));
        streams_.back()->Begin();
      });
    }
    port_.Open();
  }
  ~StreamTest() override {
    port_.StopListening();
    port_.Shutdown();
    while (loop_.pending() > 0) Turn();
    group_.FlushBatches();
  }

  void Turn() {
    GoRound(loop_);
    group_.FlushBatches();
  }
  std::unique_ptr<Caller> Connect() {
    return std::make_unique<Caller>(loop_, StrCat("127.0.0.1:", port_.number()), [this] { Turn(); });
  }
  // Returns once the server has taken one request for each key, or has ended the stream.
  Caller::Call& Open(Caller& caller, const char* method, const std::vector<std::string>& keys) {
    const size_t index = streams_.size();
    Caller::Call& call = caller.Begin(method);
    for (const std::string& key : keys) {
      v1::GetRequest request;
      request.set_key(key);
      caller.Write(call, request);
    }
    while (streams_.size() == index || (streams_[index]->owed.size() < keys.size() && !streams_[index]->has_ended()))
      Turn();
    return call;
  }
  // The keys of each response, until the stream ends.
  static std::vector<std::string> ReadAll(Caller& caller, Caller::Call& call) {
    std::vector<std::string> responses;
    for (v1::RangeResponse response; caller.Read(call, response);) {
      responses.emplace_back();
      for (const v1::KeyValue& kv : response.kvs()) responses.back() += kv.key();
    }
    return responses;
  }

  ShiftedClock clock_;
  EventLoop loop_{clock_};
  Budget answers_{loop_, {}};
  Port port_{loop_,
             answers_,
             {.address = "127.0.0.1:0",
              .calls = {.calls = 8, .streams = 4},
              .message_bytes_max = kMessageBytesMax,
              .front_threads = GetParam()}};
  StreamGroup group_{answers_};
  std::vector<std::shared_ptr<OwingStream>> streams_;
};

INSTANTIATE_TEST_SUITE_P(FrontThreads, StreamTest, testing::Values(0, 4));

TEST_P(StreamTest, SendsEveryOwedResponseInOrderBeforeItEndsAtShutdown) {
  const auto caller = Connect();
  Caller::Call& call = Open(*caller, kShort, {"a", "b", "c", "d"});
  group_.Shutdown([] { return AskAnother("shutting down"); });
  EXPECT_FALSE(streams_[0]->has_ended());
  streams_[0]->RespondAlone();
  streams_[0]->RespondAlone();
  streams_[0]->RespondInBatch();
  streams_[0]->RespondInBatch();
  EXPECT_GT(answers_.held(), 0U);
  EXPECT_THAT(ReadAll(*caller, call), testing::ElementsAre("a", "b", "cd"));
  EXPECT_EQ(caller->Status(call).error_code(), grpc::StatusCode::UNAVAILABLE);
  while (answers_.held() > 0) Turn();
  EXPECT_EQ(caller->Status(caller->Begin(kShort)).error_message(), "shutting down");
}

TEST_P(StreamTest, EndsWithOkAfterAHalfCloseOnceItOwesNothing) {
  const auto caller = Connect();
  Caller::Call& call = Open(*caller, kShort, {"a"});
  call.stream->WritesDone(loop_.Tag(call.sent));
  while (!call.sent.is_set()) Turn();
  for (int i = 0; i < 10; ++i) Turn();
  EXPECT_FALSE(streams_[0]->has_ended());
  streams_[0]->RespondAlone();
  EXPECT_THAT(ReadAll(*caller, call), testing::ElementsAre("a"));
  EXPECT_TRUE(caller->Status(call).ok());
}

TEST_P(StreamTest, RejectsARequestOverItsMethodsLimit) {
  const auto caller = Connect();
  const grpc::Status status = caller->Status(Open(*caller, kShort, {std::string(5000, 'k')}));
  EXPECT_EQ(status.error_code(), grpc::StatusCode::INVALID_ARGUMENT);
  EXPECT_THAT(status.error_message(), testing::HasSubstr("decree.v1.GetRequest of at most 64 fields and 4096 bytes"));
}

TEST_P(StreamTest, LongLivedStreamsHaveAPoolOfTheirOwn) {
  const auto caller = Connect();
  Caller::Call& first = Open(*caller, kLongLived, {"a"});
  for (int i = 0; i < 2; ++i) Open(*caller, kLongLived, {"a"});
  EXPECT_EQ(port_.CountUsage().streams, 3U);
  EXPECT_EQ(port_.CountUsage().calls, 0U);
  // One client may have three of four.
  const grpc::Status status = caller->Status(Open(*caller, kLongLived, {"a"}));
  EXPECT_EQ(status.error_code(), grpc::StatusCode::RESOURCE_EXHAUSTED);
  EXPECT_THAT(status.error_message(), testing::HasSubstr("--streams-max"));
  EXPECT_THAT(port_.Problems(), testing::ElementsAre(testing::HasSubstr("--streams-max")));
  first.context.TryCancel();
  streams_[0] = nullptr;
  while (port_.CountUsage().streams > 2) Turn();
  Open(*caller, kLongLived, {"a"});
  EXPECT_FALSE(streams_.back()->has_ended());
}

TEST_P(StreamTest, AQuietLongLivedStreamIsNotResetForOtherCalls) {
  const auto watcher = Connect();
  for (int i = 0; i < 3; ++i) Open(*watcher, kLongLived, {"a"});
  clock_.Pass(Seconds(10));
  const auto greedy = Connect();
  Caller::Call& idle = greedy->Begin(kShort);
  for (int i = 0; i < 8; ++i) greedy->Begin(kShort);
  EXPECT_EQ(greedy->Status(idle).error_code(), grpc::StatusCode::UNAVAILABLE);
  for (int i = 0; i < 3; ++i) EXPECT_FALSE(streams_[i]->has_ended());
}

}  // namespace
}  // namespace decree::rpc
