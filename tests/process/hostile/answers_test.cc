// Clients that ask for much, and take nothing. Each node keeps to its memory, the leader goes on leading, and other
// clients are served.

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <type_traits>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <grpcpp/create_channel.h>
#include <gtest/gtest.h>

#include "decree/v1/kv.grpc.pb.h"
#include "tests/process/hostile/fixture.h"
#include "tests/process/hostile/untaken_answers.h"
#include "tests/process/hostile/untaken_calls.h"
#include "tests/process/support/process_cluster.h"
#include "tests/process/support/raw_pipeline.h"
#include "tests/support/tcp_proxy.h"

namespace decree::process {
namespace {

using std::chrono::steady_clock;

// As many calls as may be wait with answers of a few bytes.
TEST_F(HostileTest, SmallAnswersThatAreNotTakenKeepNobodyOut) {
  const UntakenAnswers untaken(cluster_.Endpoint(leader_), "/decree.v1.Admin/NodeStatus", 10, 256);
  EXPECT_TRUE(WaitFor([&] {
    const v1::NodeStatusResponse status = cluster_.StatusOf(leader_);
    return status.client_calls() > status.client_calls_max() * 2 / 3;
  }));
  for (int i = 0; i < 20; ++i) {
    const auto newcomer = cluster_.NewClientOf(leader_, Seconds(5));
    const auto put = newcomer->Put("small", "v");
    EXPECT_TRUE(put.ok()) << put.status();
  }
  EXPECT_GT(untaken.ended(), 0u);
  EXPECT_LT(untaken.ended(), 5u) << "some make room enough";
}

// Also if it takes small ones now and then: what one address may hold leaves room for others.
TEST_F(HostileTest, LargeAnswersThatAreNotTakenLetNoOtherAddressWait) {
  v1::GetRequest get;
  get.set_key(kLarge);
  const uint64_t before = cluster_.ResidentBytes(leader_);
  const UntakenAnswers untaken(cluster_.Endpoint(leader_), "/decree.v1.KV/Get", 8, 8, get.SerializeAsString());
  AwaitFullRoom(leader_, before);
  for (int i = 0; i < 20; ++i) {
    const auto answer = cluster_.NewClientOf(leader_, Seconds(5))->Get(kLarge);
    EXPECT_TRUE(answer.ok()) << answer.status();
  }
  EXPECT_EQ(untaken.ended(), 0u) << "nobody has waited for long";
}

v1::CompareAndSwapRequest RefusedSwap() {
  v1::CompareAndSwapRequest swap;
  swap.set_key(kLarge);
  swap.set_value("never");
  swap.set_expected_version(999);
  return swap;
}

// Each answer holds the key's value; each replica carries the swaps out, and does so again after a restart.
TEST_F(HostileTest, RefusedSwapsOfALargeValue) {
  constexpr size_t kSwaps = 2400;
  RawPipeline pipeline(cluster_.Endpoint(leader_));
  for (size_t id = 1; id <= kSwaps; ++id) *pipeline.Add(id).mutable_compare_and_swap() = RefusedSwap();
  ASSERT_TRUE(pipeline.Send());
  ExpectOthersServed();
  const auto answers = pipeline.Read(kSwaps);
  ASSERT_EQ(answers.size(), kSwaps);
  for (const auto& [id, answer] : answers) {
    ASSERT_TRUE(answer.has_compare_and_swap()) << answer.error().ShortDebugString();
    const v1::CompareAndSwapResponse& swap = answer.compare_and_swap();
    EXPECT_FALSE(swap.swapped());
    EXPECT_TRUE(swap.current().value().size() == kMiB || swap.current_omitted()) << swap.header().ShortDebugString();
  }
  EXPECT_TRUE(cluster_.AwaitAgreement());
}

// The values that the answers hold are read at the follower. If the leader sent them, they would keep it from hearing
// of other writes.
TEST_F(HostileTest, RefusedSwapsAtAFollowerKeepNoWriteWaiting) {
  constexpr size_t kSwaps = 1000;
  std::vector<std::unique_ptr<RawPipeline>> pipelines;
  for (int i = 0; i < 8; ++i) {
    pipelines.push_back(std::make_unique<RawPipeline>(cluster_.Endpoint(Follower())));
    for (size_t id = 1; id <= kSwaps; ++id) *pipelines.back()->Add(id).mutable_compare_and_swap() = RefusedSwap();
    ASSERT_TRUE(pipelines.back()->Send());
  }
  const auto writer = cluster_.NewClientOf(Follower(), Seconds(5));
  for (int i = 0; i < 20; ++i) {
    const auto put = writer->Put("small", "v");
    EXPECT_TRUE(put.ok()) << put.status();
  }
  // Any of them may be the first.
  const auto answers = pipelines.front()->Read(1);
  ASSERT_FALSE(answers.empty());
  EXPECT_EQ(answers.begin()->second.compare_and_swap().current().value().size(), kMiB);
}

TEST(HostileReplayTest, RefusedSwapsOfALargeValueCostNoReplayMuch) {
  ProcessCluster cluster(3);
  const uint32_t leader = cluster.AwaitLeader();
  RawPipeline pipeline(cluster.Endpoint(leader));
  pipeline.AddPut(1, kLarge, std::string(kMiB, 'x'));
  ASSERT_TRUE(pipeline.Send());
  ASSERT_TRUE(pipeline.ReadOne(1).has_put());
  constexpr size_t kSwaps = 1000;
  for (size_t id = 1; id <= kSwaps; ++id) *pipeline.Add(id).mutable_compare_and_swap() = RefusedSwap();
  ASSERT_TRUE(pipeline.Send());
  ASSERT_EQ(pipeline.Read(kSwaps).size(), kSwaps);
  ASSERT_TRUE(cluster.AwaitAgreement());
  cluster.KillAll();
  for (uint32_t node = 1; node <= 3; ++node) cluster.Start(node);
  cluster.AwaitLeader();
  for (uint32_t node = 1; node <= 3; ++node) EXPECT_LT(cluster.PeakBytes(node), 256 * kMiB) << "n" << node;
  EXPECT_TRUE(cluster.AwaitAgreement());
}

// Nothing is wrong with this client.
TEST_F(HostileTest, ManyLargeReadsAtAFollower) {
  constexpr size_t kGets = 1000;
  RawPipeline pipeline(cluster_.Endpoint(Follower()));
  for (size_t id = 1; id <= kGets; ++id) {
    v1::PipelinedRequest& request = pipeline.Add(id);
    request.set_time_left_us(60'000'000);
    request.mutable_get()->set_key(kLarge);
  }
  ASSERT_TRUE(pipeline.Send());
  const auto answers = pipeline.Read(kGets);
  ASSERT_EQ(answers.size(), kGets);
  for (const auto& [id, answer] : answers) {
    EXPECT_EQ(answer.get().kv().value().size(), kMiB) << answer.error().ShortDebugString();
  }
}

// A link to a node, which passes nothing back when it is held.
class OneWayLink {
 public:
  explicit OneWayLink(const std::string& endpoint) {
    proxy_.LeadTo(static_cast<uint16_t>(std::stoul(endpoint.substr(endpoint.rfind(':') + 1))));
  }
  std::string endpoint() const { return StrCat("127.0.0.1:", proxy_.port()); }
  void Hold() { proxy_.HoldTo(1); }

 private:
  check::TcpProxy proxy_;
};

// Streams whose client asks for a key again and again, and takes nothing.
class UnreadStreams {
 public:
  UnreadStreams(const std::string& endpoint, size_t streams, const std::string& key, size_t gets) : link_(endpoint) {
    for (size_t i = 0; i < streams; ++i) {
      pipelines_.push_back(std::make_unique<RawPipeline>(link_.endpoint()));
      pipelines_.back()->AddStaleGet(0, "small");
      EXPECT_TRUE(pipelines_.back()->Send());
      EXPECT_TRUE(pipelines_.back()->ReadOne(0).has_get());
    }
    link_.Hold();
    for (const auto& pipeline : pipelines_) {
      for (size_t id = 1; id <= gets; ++id) {
        v1::PipelinedRequest& request = pipeline->Add(id);
        request.set_time_left_us(60'000'000);
        request.mutable_get()->set_key(key);
      }
      EXPECT_TRUE(pipeline->Send());
    }
  }
  ~UnreadStreams() {
    for (const auto& pipeline : pipelines_) pipeline->Cancel();
  }

 private:
  OneWayLink link_;
  std::vector<std::unique_ptr<RawPipeline>> pipelines_;
};

// They fill the room, small as each answer is. Whoever reads does not notice.
TEST_F(HostileTest, SmallAnswersThatAreNotRead) {
  ASSERT_TRUE(other_->Put("medium", std::string(10 << 10, 'm')).ok());
  const uint64_t before = cluster_.ResidentBytes(leader_);
  std::vector<std::unique_ptr<RawPipeline>> unread;
  for (int i = 0; i < 20; ++i) {
    unread.push_back(std::make_unique<RawPipeline>(cluster_.Endpoint(leader_)));
    for (uint64_t id = 1; id <= 4000; ++id) unread.back()->AddStaleGet(id, "medium");
    ASSERT_TRUE(unread.back()->Send());
  }
  AwaitFullRoom(leader_, before);
  ExpectOthersServed();
  for (const auto& pipeline : unread) pipeline->Cancel();
}

// A client that does not read its streams keeps only itself waiting while there is room, and is cut off when others
// want it.
TEST_F(HostileTest, StreamsThatAreNotRead) {
  const uint64_t before = cluster_.ResidentBytes(leader_);
  const UnreadStreams unread(cluster_.Endpoint(leader_), 60, kLarge, 50);
  AwaitFullRoom(leader_, before);
  ExpectOthersServed();
  // A large answer has no room before some of them are cut off: by the node, or by TCP, whose patience is as long. Then
  // it is the turn of those streams that have waited longer, but there is room for most of them at once.
  // Each round takes over ten seconds, and there may be three.
  const auto get = cluster_.NewClientOf(leader_, Seconds(60))->Get(kLarge);
  ASSERT_TRUE(get.ok()) << get.status();
  ExpectOthersServed();
}

// What waits behind answers that nobody takes has a bound of its own: the streams that hold the most are cut off.
TEST_F(HostileTest, BatchesThatWaitForRoom) {
  std::vector<std::unique_ptr<RawPipeline>> pipelines;
  for (int i = 0; i < 150; ++i) {
    pipelines.push_back(std::make_unique<RawPipeline>(cluster_.Endpoint(leader_)));
    // These take all places, and what comes behind them waits.
    for (uint64_t id = 1; id <= 100; ++id) pipelines.back()->AddStaleGet(id, kLarge);
    for (uint64_t id = 101; id <= 900; ++id) pipelines.back()->AddStaleGet(id, std::string(4096, 'k'));
    pipelines.back()->Send();
  }
  std::this_thread::sleep_for(std::chrono::seconds(1));
  EXPECT_LT(cluster_.PeakBytes(leader_), 224 * kMiB);
  for (const auto& pipeline : pipelines) pipeline->Cancel();
  ExpectOthersServed();
}

// A client that reads what it has asked for holds nothing afterwards.
TEST_F(HostileTest, AnswersThatWereReadHoldNoRoom) {
  std::vector<std::unique_ptr<RawPipeline>> pipelines;
  for (int i = 0; i < 60; ++i) {
    pipelines.push_back(std::make_unique<RawPipeline>(cluster_.Endpoint(leader_)));
    pipelines.back()->AddStaleGet(1, kLarge);
    ASSERT_TRUE(pipelines.back()->Send());
    ASSERT_EQ(pipelines.back()->ReadOne(1).get().kv().value().size(), kMiB) << i;
  }
  const auto get = cluster_.NewClientOf(leader_, Seconds(5))->Get(kLarge);
  EXPECT_TRUE(get.ok()) << get.status();
  EXPECT_THAT(cluster_.Log(leader_), testing::Not(testing::HasSubstr("is disconnected")));
}

// A write is carried out all the same, and says what it leaves out; its session tells that later.
TEST_F(HostileTest, WhatFindsNoRoomInTimeSaysSo) {
  RawPipeline pipeline(cluster_.Endpoint(leader_));
  const uint64_t session = pipeline.OpenSession();
  const uint64_t before = cluster_.ResidentBytes(leader_);
  {
    const UnreadStreams unread(cluster_.Endpoint(leader_), 100, kLarge, 50);
    AwaitFullRoom(leader_, before);
    uint64_t asked = 100;
    ASSERT_TRUE(WaitFor([&] {
      pipeline.Add(++asked).mutable_get()->set_key(kLarge);
      pipeline.Last().set_time_left_us(50'000);
      return pipeline.Send() && pipeline.ReadOne(asked).error().code() == grpc::StatusCode::RESOURCE_EXHAUSTED;
    }));
    pipeline.Add(1).mutable_get()->set_key(kLarge);
    pipeline.Last().set_time_left_us(2'000'000);
    pipeline.AddPut(2, kLarge, "small now");
    pipeline.LastPut().set_return_previous(true);
    pipeline.HeaderOfLastPut().set_session(session);
    pipeline.HeaderOfLastPut().set_number(1);
    pipeline.Last().set_time_left_us(2'000'000);
    ASSERT_TRUE(pipeline.Send());
    auto answers = pipeline.Read(2);
    EXPECT_EQ(answers[1].error().code(), grpc::StatusCode::RESOURCE_EXHAUSTED);
    EXPECT_EQ(answers[2].put().version(), 2u) << answers[2].error().ShortDebugString();
    EXPECT_TRUE(answers[2].put().previous_omitted());
    EXPECT_FALSE(answers[2].put().has_previous());
  }
  const auto outcome = cluster_.NewClientOf(leader_, Seconds(30))->Outcome(session, 1, false);
  ASSERT_TRUE(outcome.ok()) << outcome.status();
  EXPECT_EQ(outcome->answer().previous().value().size(), kMiB);
  EXPECT_FALSE(outcome->answer().previous_omitted());
}

// ---- Calls of their own ----

// What one of many calls asks for.
struct Ask {
  std::string name;
  // Begins a call; `done` is called when it has ended.
  std::function<void(v1::KV::Stub&, grpc::ClientContext&, uint64_t session, std::function<void(grpc::Status)> done)>
      begin;
};

template <typename Request, typename Response, typename Begin>
auto Asking(Request request, Begin begin) {
  return [request, begin](v1::KV::Stub& stub, grpc::ClientContext& context, uint64_t session,
                          std::function<void(grpc::Status)> done) {
    struct Call {
      Request request;
      Response response;
    };
    const auto call = std::make_shared<Call>(Call{.request = request, .response = {}});
    if constexpr (std::is_same_v<Request, v1::OutcomeRequest>) call->request.mutable_header()->set_session(session);
    begin(*stub.async(), &context, &call->request, &call->response,
          std::function<void(grpc::Status)>(
              [call, done = std::move(done)](grpc::Status status) { done(std::move(status)); }));
  };
}

// Calls over connections whose client takes nothing any more.
class Unread {
 public:
  Unread(const std::string& endpoint, const Ask& ask, uint64_t session, size_t calls)
      : link_(endpoint), contexts_(calls) {
    for (int i = 0; i < kChannels; ++i) {
      grpc::ChannelArguments arguments;
      arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
      // It lets the server send as much as it likes.
      arguments.SetInt(GRPC_ARG_HTTP2_STREAM_LOOKAHEAD_BYTES, static_cast<int>(64 * kMiB));
      const auto channel = grpc::CreateCustomChannel(link_.endpoint(), grpc::InsecureChannelCredentials(), arguments);
      CHECK(channel->WaitForConnected(std::chrono::system_clock::now() + std::chrono::seconds(10)));
      stubs_.push_back(v1::KV::NewStub(channel));
    }
    link_.Hold();
    for (size_t i = 0; i < calls; ++i) {
      contexts_[i].set_deadline(std::chrono::system_clock::now() + std::chrono::seconds(120));
      ask.begin(*stubs_[i % kChannels], contexts_[i], session,
                [this](const grpc::Status& status) { status.ok() ? ++ok_ : ++failed_; });
    }
  }
  ~Unread() {
    for (grpc::ClientContext& context : contexts_) context.TryCancel();
    EXPECT_TRUE(WaitFor([this] { return ok_ + failed_ == contexts_.size(); }));
  }

 private:
  static constexpr int kChannels = 20;

  OneWayLink link_;
  std::vector<std::unique_ptr<v1::KV::Stub>> stubs_;
  std::vector<grpc::ClientContext> contexts_;
  std::atomic<size_t> ok_{0};
  std::atomic<size_t> failed_{0};
};

v1::GetRequest LargeGet() {
  v1::GetRequest get;
  get.set_key(kLarge);
  return get;
}

v1::RangeRequest LargeRange() {
  v1::RangeRequest range;
  range.set_first(kLarge);
  return range;
}

v1::PutRequest LargePut() {
  v1::PutRequest put;
  put.set_key(kLarge);
  put.set_value(std::string(kMiB, 'y'));
  put.set_return_previous(true);
  return put;
}

v1::DeleteRequest LargeDelete() {
  v1::DeleteRequest del;
  del.set_key(kLarge);
  del.set_return_previous(true);
  return del;
}

v1::OutcomeRequest OutcomeOfFirst() {
  v1::OutcomeRequest outcome;
  outcome.mutable_header()->set_number(1);
  return outcome;
}

const std::vector<Ask>& Asks() {
  static const std::vector<Ask> asks{
      {"Get", Asking<v1::GetRequest, v1::GetResponse>(LargeGet(),
                                                      [](auto& stub, auto... arguments) { stub.Get(arguments...); })},
      {"Swap", Asking<v1::CompareAndSwapRequest, v1::CompareAndSwapResponse>(
                   RefusedSwap(), [](auto& stub, auto... arguments) { stub.CompareAndSwap(arguments...); })},
      {"Range", Asking<v1::RangeRequest, v1::RangeResponse>(
                    LargeRange(), [](auto& stub, auto... arguments) { stub.Range(arguments...); })},
      {"Put", Asking<v1::PutRequest, v1::PutResponse>(LargePut(),
                                                      [](auto& stub, auto... arguments) { stub.Put(arguments...); })},
      {"Outcome", Asking<v1::OutcomeRequest, v1::OutcomeResponse>(
                      OutcomeOfFirst(), [](auto& stub, auto... arguments) { stub.Outcome(arguments...); })},
  };
  return asks;
}

class UnreadCallsTest : public HostileTest, public testing::WithParamInterface<size_t> {
 protected:
  // A session whose first request is a put that tells of the large value.
  uint64_t SessionWithLargeAnswer() {
    RawPipeline pipeline(cluster_.Endpoint(leader_));
    const uint64_t session = pipeline.OpenSession();
    pipeline.AddPut(1, kLarge, std::string(kMiB, 'z'));
    pipeline.HeaderOfLastPut().set_session(session);
    pipeline.HeaderOfLastPut().set_number(1);
    pipeline.LastPut().set_return_previous(true);
    EXPECT_TRUE(pipeline.Send());
    EXPECT_EQ(pipeline.ReadOne(1).put().previous().value().size(), kMiB);
    return session;
  }
};

TEST_P(UnreadCallsTest, AreCutOffWhenOthersWantTheRoom) {
  const Ask& ask = Asks()[GetParam()];
  const bool is_put = ask.name == "Put";
  const uint64_t session = SessionWithLargeAnswer();
  // Half of them at the leader; the others, where a node has the answers from it.
  const uint32_t node = GetParam() % 2 == 0 ? leader_ : Follower();
  const uint64_t before = cluster_.ResidentBytes(node);
  const Unread unread(cluster_.Endpoint(node), ask, session, is_put ? 200 : 1000);
  if (!is_put) AwaitFullRoom(node, before);
  ExpectOthersServed();
  const auto get = cluster_.NewClientOf(node, Seconds(30))->Get(kLarge);
  EXPECT_TRUE(get.ok()) << get.status();
  ExpectOthersServed();
}

// The same over connections that are well: nobody but the node can tell.
struct Untaken {
  std::string method;
  std::shared_ptr<google::protobuf::Message> request;
};
void PrintTo(const Untaken& untaken, std::ostream* out) { *out << untaken.method; }

class UntakenCallsTest : public HostileTest, public testing::WithParamInterface<Untaken> {};

TEST_P(UntakenCallsTest, AreCutOffWhenOthersWantTheRoom) {
  const uint64_t before = cluster_.ResidentBytes(leader_);
  const UntakenCalls untaken(cluster_.Endpoint(leader_), StrCat("/decree.v1.KV/", GetParam().method),
                             *GetParam().request, 1000);
  AwaitFullRoom(leader_, before);
  ExpectOthersServed();
  const auto get = cluster_.NewClientOf(leader_, Seconds(25))->Get(kLarge);
  EXPECT_TRUE(get.ok()) << get.status();
  ExpectOthersServed();
}

// Everything at once, at the leader and at a follower; and large puts, as many as are let in, of a key that is deleted
// again and again.
TEST_F(HostileTest, AllOfItTogether) {
  std::vector<Ask> asks = Asks();
  asks.push_back({"Delete", Asking<v1::DeleteRequest, v1::DeleteResponse>(
                                LargeDelete(), [](auto& stub, auto... arguments) { stub.Delete(arguments...); })});
  std::vector<std::unique_ptr<Unread>> unread;
  for (const Ask& ask : asks) {
    if (ask.name == "Outcome") continue;
    for (const uint32_t node : {leader_, Follower()}) {
      unread.push_back(std::make_unique<Unread>(cluster_.Endpoint(node), ask, 0, 300));
    }
  }
  for (int i = 0; i < 10; ++i) {
    const auto put = other_->Put("small", "v");
    EXPECT_TRUE(put.ok()) << put.status();
  }
}

INSTANTIATE_TEST_SUITE_P(Calls, UntakenCallsTest,
                         testing::Values(Untaken{"Get", std::make_shared<v1::GetRequest>(LargeGet())},
                                         Untaken{"Put", std::make_shared<v1::PutRequest>(LargePut())},
                                         Untaken{"Range", std::make_shared<v1::RangeRequest>(LargeRange())}),
                         [](const auto& which) { return which.param.method; });

INSTANTIATE_TEST_SUITE_P(Calls, UnreadCallsTest, testing::Range<size_t>(0, Asks().size()),
                         [](const auto& which) { return Asks()[which.param].name; });

}  // namespace
}  // namespace decree::process
