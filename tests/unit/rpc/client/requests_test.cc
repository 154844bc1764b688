// What an application can do with a request, and what becomes of its mistakes.

#include <sys/wait.h>
#include <unistd.h>

#include <future>
#include <sstream>
#include <stdexcept>
#include <thread>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "decree/client.h"
#include "paxos/base/time.h"
#include "tests/support/from_text.h"
#include "tests/unit/rpc/client/fake_node.h"

namespace decree::rpc {
namespace {

using testing::HasSubstr;

// No request ends by the client's own time limit.
class ClientRequestTest : public testing::Test {
 protected:
  void Connect(ClientOptions options = {}) {
    options.endpoints.insert(options.endpoints.begin(), node_.address());
    options.timeout = std::chrono::nanoseconds::max();
    options.on_error = [this](const CallStatus& error) { reported_.set_value(error.message()); };
    node_.LetSessionsOpen();
    client_ = Client::Create(std::move(options)).value();
  }
  v1::PipelinedRequest Next() { return node_.AwaitBatch().requests(0); }
  void AnswerNext() { node_.AnswerPut(Next().id()); }
  // Of a write that the node does not answer.
  CallStatus LoseOne() {
    Future<v1::PutResponse> put = client_->Async(v1::PutRequest());
    Next();
    put.Cancel();
    return put.Get().status();
  }
  uint64_t FloorOfNextWrite() {
    Future<v1::PutResponse> put = client_->Async(v1::PutRequest());
    const v1::PipelinedRequest request = Next();
    node_.AnswerPut(request.id());
    EXPECT_TRUE(put.Get().ok());
    return request.put().header().first_unanswered();
  }

  FakeNode node_;
  std::promise<std::string> reported_;
  std::unique_ptr<Client> client_;
};

TEST_F(ClientRequestTest, EachHasADeadlineOfItsOwn) {
  Connect({.sessions = false});
  const CallStatus never_sent = client_->Put("k", "v", {.timeout = Seconds(-1)}).status();
  EXPECT_EQ(never_sent.code(), absl::StatusCode::kDeadlineExceeded);
  EXPECT_FALSE(never_sent.may_have_happened());
  const CallStatus late = client_->Put("k", "v", {.timeout = Milliseconds(50)}).status();
  EXPECT_EQ(late.code(), absl::StatusCode::kDeadlineExceeded);
  EXPECT_TRUE(late.is_transient());
}

TEST_F(ClientRequestTest, OneThatIsInAHurrySendsNoOtherElsewhere) {
  FakeNode other;
  other.AnswerAll();
  Connect({.endpoints = {other.address()}, .sessions = false});
  FloorOfNextWrite();
  EXPECT_FALSE(client_->Put("k", "v", {.timeout = Milliseconds(5)}).ok());
  node_.AnswerAll();
  EXPECT_TRUE(client_->Put("k", "v").ok());
  EXPECT_EQ(other.requests(), 0);
}

TEST_F(ClientRequestTest, ANodeThatAnswersNothingIsLeftThoughAllAreInAHurry) {
  FakeNode other;
  other.AnswerAll();
  Connect({.endpoints = {other.address()}, .sessions = false});
  FloorOfNextWrite();
  for (int i = 0; i < 2000 && other.requests() == 0; ++i)
    client_->Put("k", "v", {.timeout = Milliseconds(5)}).IgnoreError();
  EXPECT_GT(other.requests(), 0);
}

TEST_F(ClientRequestTest, ACancelledWriteSaysWhetherItHasLeft) {
  Connect();
  const CallStatus sent = LoseOne();
  EXPECT_EQ(sent.code(), absl::StatusCode::kCancelled);
  EXPECT_TRUE(sent.may_have_happened());
  EXPECT_FALSE(sent.is_transient());

  std::stop_source stop;
  std::thread stopper([&] {
    Next();
    stop.request_stop();
  });
  EXPECT_TRUE(client_->Put("k", "v", {.stop = stop.get_token()}).status().may_have_happened());
  stopper.join();
  const CallStatus unsent = client_->Put("k", "v", {.stop = stop.get_token()}).status();
  EXPECT_EQ(unsent.code(), absl::StatusCode::kCancelled);
  EXPECT_FALSE(unsent.may_have_happened());
  EXPECT_EQ(node_.requests(), 2);
}

TEST_F(ClientRequestTest, AFutureOutlivesItsClientAndIsTakenOnce) {
  Connect();
  Future<v1::GetResponse> get = client_->Async(v1::GetRequest());
  EXPECT_FALSE(get.WaitFor(Milliseconds(1)));
  client_.reset();
  get.Cancel();
  EXPECT_EQ(get.Get().status().code(), absl::StatusCode::kCancelled);
  EXPECT_EQ(get.Get().status().code(), absl::StatusCode::kFailedPrecondition);
}

struct Detached {
  struct promise_type {
    Detached get_return_object() { return {}; }
    std::suspend_never initial_suspend() { return {}; }
    std::suspend_never final_suspend() noexcept { return {}; }
    void return_void() {}
    void unhandled_exception() { std::terminate(); }
  };
};

Detached PutThrice(Client& client, std::promise<int>& done) {
  int puts = 0;
  for (int i = 0; i < 3; ++i) {
    const Result<v1::PutResponse> put = co_await client.Async(v1::PutRequest());
    puts += put.ok();
  }
  done.set_value(puts);
}

// It only has to compile.
[[maybe_unused]] Detached Transact(Client& client) {
  const Subject key = Subject::Key("a");
  [[maybe_unused]] const auto txn =
      co_await client.Async(MakeTxn({key.Exists(), key.version() < 3}, Operations().Add("a", 1)));
}

TEST_F(ClientRequestTest, ACoroutineAwaitsThem) {
  Connect();
  node_.AnswerAll();
  std::promise<int> done;
  PutThrice(*client_, done);
  EXPECT_EQ(done.get_future().get(), 3);
  client_.reset();
}

TEST_F(ClientRequestTest, AnEmptyCallbackIsReportedAndNothingSent) {
  Connect();
  client_->Start(v1::PutRequest(), nullptr);
  EXPECT_THAT(reported_.get_future().get(), HasSubstr("put: the callback is empty"));
  EXPECT_EQ(FloorOfNextWrite(), 1u);
}

TEST_F(ClientRequestTest, ACallbackThatThrowsIsReportedAndTheClientGoesOn) {
  Connect();
  node_.AnswerAll();
  client_->Start(v1::PutRequest(), [](auto) { throw std::runtime_error("oops"); });
  EXPECT_EQ(reported_.get_future().get(), "a callback has thrown: oops");
  EXPECT_TRUE(client_->Put("k", "v").ok());
}

TEST_F(ClientRequestTest, WhatWouldBlockInACallbackFailsInstead) {
  Connect();
  std::promise<std::vector<CallStatus>> tried;
  client_->Start(v1::PutRequest(), [&](auto) {
    tried.set_value({client_->Put("k", "v").status(), client_->NodeStatus(0).status(),
                     client_->List("").Next().status(), client_->Async(v1::GetRequest()).Get().status()});
  });
  AnswerNext();
  for (const CallStatus& status : tried.get_future().get()) EXPECT_THAT(status.message(), HasSubstr("must not wait"));
  EXPECT_TRUE(Next().has_get()) << "the put was not sent";
  client_.reset();
}

TEST_F(ClientRequestTest, AClientMayBeDestroyedByItsOwnCallback) {
  Connect({.sessions = false});
  Future<v1::GetResponse> other = client_->Async(v1::GetRequest());
  Next();
  client_->Start(v1::PutRequest(), [&](auto) { client_.reset(); });
  AnswerNext();
  EXPECT_EQ(other.Get().status().code(), absl::StatusCode::kCancelled);
}

TEST_F(ClientRequestTest, AnEndpointThatIsNoneIsAnError) {
  Connect();
  EXPECT_EQ(client_->NodeStatus(1).status().message(), "there is no endpoint 1; the last is 0");
  EXPECT_FALSE(client_->ReadBackup(SIZE_MAX, {}).ok());
}

TEST_F(ClientRequestTest, AFullClientRefusesOrWaitsAsItIsAsked) {
  Connect({.sessions = false, .pending_bytes_max = 1500, .wait_for_room = true});
  Future<v1::PutResponse> first = client_->Async(v1::PutRequest());
  const uint64_t id = Next().id();
  const CallStatus refused = client_->Put("k", "v", {.timeout = Milliseconds(20)}).status();
  EXPECT_EQ(refused.code(), absl::StatusCode::kResourceExhausted);
  EXPECT_THAT(refused.message(), HasSubstr("pending_bytes_max is 1500"));
  auto second = std::async(std::launch::async, [&] { return client_->Put("k", "v").ok(); });
  ASSERT_EQ(second.wait_for(Milliseconds(50)), std::future_status::timeout);
  EXPECT_EQ(node_.requests(), 1);
  node_.AnswerPut(id);
  AnswerNext();
  EXPECT_TRUE(second.get());

  Connect({.sessions = false, .pending_bytes_max = 1500});
  first = client_->Async(v1::PutRequest());
  EXPECT_EQ(client_->Put("k", "v").status().code(), absl::StatusCode::kResourceExhausted);
}

TEST_F(ClientRequestTest, AnErrorPrintsAsASentenceAndKeepsItsDetailAsAStatus) {
  Connect();
  const absl::Status passed_on = LoseOne();
  std::ostringstream printed;
  printed << CallStatus(passed_on);
  EXPECT_EQ(printed.str(), "put: the request was cancelled; the write may have been carried out, or may yet be");
  EXPECT_EQ(CallStatus(passed_on).detail().number(), 1u);
}

TEST_F(ClientRequestTest, TheCallsModeCountsBeforeTheRequestsAndThatBeforeTheClients) {
  Connect({.read = ReadOptions::Bounded(Seconds(1))});
  const auto sent = [&](auto request, const CallOptions& options = {}) {
    client_->Async(request, options);
    return Next();
  };
  EXPECT_EQ(sent(v1::GetRequest()).get().freshness().staleness_max_us(), 1'000'000u);
  EXPECT_EQ(sent(v1::RangeRequest()).range().read(), v1::READ_MODE_BOUNDED);
  EXPECT_EQ(sent(v1::HistoryRequest()).history().read(), v1::READ_MODE_BOUNDED);
  EXPECT_EQ(sent(FromText<v1::TxnRequest>("then {get {}}")).txn().read(), v1::READ_MODE_BOUNDED);
  EXPECT_FALSE(sent(FromText<v1::TxnRequest>("then {put {}}")).txn().has_read());
  const auto named = FromText<v1::GetRequest>("read: READ_MODE_LINEARIZABLE");
  EXPECT_EQ(sent(named).get().read(), v1::READ_MODE_LINEARIZABLE);
  EXPECT_EQ(sent(named, {.read = v1::READ_MODE_QUORUM}).get().read(), v1::READ_MODE_QUORUM);
}

TEST_F(ClientRequestTest, AWriteOfUnknownOutcomeHoldsTheFloorUntilItIsGivenUp) {
  Connect();
  const CallStatus first = LoseOne();
  const CallStatus second = LoseOne();
  EXPECT_EQ(FloorOfNextWrite(), 1u);
  client_->GiveUp(first);
  EXPECT_EQ(FloorOfNextWrite(), 2u);
  EXPECT_FALSE(client_->Settle(second).ok()) << "this node knows no such call";
  EXPECT_EQ(FloorOfNextWrite(), 2u);
  client_->GiveUp(second);
  EXPECT_EQ(FloorOfNextWrite(), 6u);
}

TEST_F(ClientRequestTest, ItHoldsTheFloorNoLongerThanItsTime) {
  Connect({.outcome_time = Milliseconds(1)});
  LoseOne();
  std::this_thread::sleep_for(Milliseconds(2));
  EXPECT_EQ(FloorOfNextWrite(), 2u);
}

TEST_F(ClientRequestTest, ItHoldsTheFloorNoLongerThanTheSessionHasRoom) {
  Connect();
  LoseOne();
  Future<v1::PutResponse> put = client_->Async(v1::PutRequest());
  node_.Answer(FromText<v1::ResponseBatch>(
      StrCat("responses {id: ", Next().id(), " error {code: 8 detail {reason: REASON_SESSION_FULL}}}")));
  EXPECT_EQ(Next().put().header().first_unanswered(), 2u);
}

TEST_F(ClientRequestTest, InAForkedProcessAllEndsAtOnceAndTheParentGoesOn) {
  Connect();
  Future<v1::PutResponse> under_way = client_->Async(v1::PutRequest());
  const uint64_t id = Next().id();
  const pid_t child = fork();
  if (child == 0) {
    alarm(30);
    under_way.Cancel();
    bool all_say_so = true;
    for (const CallStatus& status :
         {under_way.Get().status(), client_->Get("k").status(), client_->List("").Next().status(),
          client_->NodeStatus(0).status(), Client::Create(client_->options()).status()}) {
      all_say_so &= status.message().starts_with("this process was forked");
    }
    client_.reset();
    _exit(all_say_so ? 0 : 1);
  }
  int end = -1;
  ASSERT_EQ(waitpid(child, &end, 0), child);
  EXPECT_EQ(end, 0);
  node_.AnswerPut(id);
  EXPECT_TRUE(under_way.Get().ok());
}

// ---- Reads that any node can answer ----

class HedgeTest : public ClientRequestTest {
 protected:
  static void Answer(FakeNode& node, const std::string& answer) {
    const uint64_t id = node.AwaitBatch().requests(0).id();
    node.Answer(FromText<v1::ResponseBatch>(StrCat("responses {id: ", id, " ", answer, "}")));
  }
  static std::string Behind(int newest) {
    return StrCat("error {code: 14 message: 'has ", newest,
                  "' detail {reason: REASON_ASK_ANOTHER newest_revision: ", newest, "}}");
  }

  FakeNode second_, third_;
};

TEST_F(HedgeTest, TheFirstAnswerCounts) {
  Connect({.endpoints = {second_.address(), third_.address()}, .attempt_timeout = Seconds(600)});
  Future<v1::GetResponse> get = client_->Async(v1::GetRequest(), {.read = ReadOptions::Stale()});
  Answer(third_, "get {header {node: 3 token: '9-abcdef'}}");
  EXPECT_EQ(get.Get()->header().node(), 3u);
  EXPECT_EQ(client_->consistency().token(), "9-abcdef");
}

TEST_F(HedgeTest, ItGoesToTheLeaderFirst) {
  Connect({.endpoints = {second_.address(), third_.address()},
           .attempt_timeout = Seconds(600),
           .sessions = false,
           .prefer = Prefer::kSpread,
           .retry_budget = {.tokens_max = 1, .tokens_per_second = 0}});
  FloorOfNextWrite();  // shows that the first node leads
  for (FakeNode* node : {&second_, &third_, &node_}) {
    Future<v1::GetResponse> get = client_->Async(v1::GetRequest());
    Answer(*node, "get {}");
    ASSERT_TRUE(get.Get().ok());
  }
  client_->Async(v1::GetRequest(), {.read = ReadOptions::Any()});
  while (node_.requests() + second_.requests() + third_.requests() < 6) std::this_thread::sleep_for(Milliseconds(1));
  EXPECT_EQ(second_.requests(), 2) << "it was its turn";
  EXPECT_EQ(node_.requests(), 3);
}

TEST_F(HedgeTest, NoneIsSentBeyondTheBudgetOrForAReadThatNeedsTheLeader) {
  Connect({.endpoints = {second_.address()},
           .attempt_timeout = Seconds(600),
           .prefer = Prefer::kSpread,
           .retry_budget = {.tokens_max = 3, .tokens_per_second = 0}});
  const auto sent_after = [&](int expected) {
    while (node_.requests() + second_.requests() < expected) std::this_thread::sleep_for(Milliseconds(1));
    std::this_thread::sleep_for(Milliseconds(100));
    return node_.requests() + second_.requests();
  };
  // Unanswered requests are withdrawn from a node that takes long to connect, so both are heard first.
  for (FakeNode* node : {&node_, &second_}) {
    Future<v1::GetResponse> get = client_->Async(v1::GetRequest());
    Answer(*node, "get {}");
    ASSERT_TRUE(get.Get().ok());
  }
  client_->Async(v1::GetRequest());
  EXPECT_EQ(sent_after(3), 3);
  for (int i = 0; i < 10; ++i) client_->Async(v1::GetRequest(), {.read = ReadOptions::Any()});
  EXPECT_EQ(sent_after(16), 16);
}

TEST_F(HedgeTest, ACountIsCopiedOnlyWhenItsNodeFallsSilent) {
  Connect({.endpoints = {second_.address()},
           .attempt_timeout = Seconds(600),
           .sessions = false,
           .hedge_after = Milliseconds(300)});
  FloorOfNextWrite();
  Future<v1::GetResponse> get = client_->Async(v1::GetRequest(), {.read = ReadOptions::Any()});
  Answer(second_, "get {}");  // Now it is the first node's turn.
  ASSERT_TRUE(get.Get().ok());
  Future<v1::RangeResponse> count =
      client_->Async(FromText<v1::RangeRequest>("count_only: true"), {.read = ReadOptions::Any()});
  ASSERT_TRUE(Next().range().count_only());
  for (int i = 0; i < 50; ++i) {
    FloorOfNextWrite();
    std::this_thread::sleep_for(Milliseconds(20));
  }
  EXPECT_EQ(second_.requests(), 1);
  Answer(second_, "range {count: 7}");
  EXPECT_EQ(count.Get()->count(), 7u);
}

TEST_F(HedgeTest, WhereNobodyHasWhatWasSeenTheErrorNamesTheNewest) {
  Connect({.endpoints = {second_.address(), third_.address()}, .attempt_timeout = Seconds(600)});
  ASSERT_TRUE(client_->consistency().Observe("9-abcdef").ok());
  Future<v1::GetResponse> get = client_->Async(v1::GetRequest(), {.read = ReadOptions::Stale()});
  const auto freshness = Next().get().freshness();
  EXPECT_EQ(freshness.at_least(), "9-abcdef");
  EXPECT_EQ(freshness.wait_max_us(), 100000U);
  while (second_.requests() + third_.requests() < 2) std::this_thread::sleep_for(Milliseconds(1));
  Answer(second_, Behind(7));
  std::this_thread::sleep_for(Milliseconds(5));
  Answer(third_, Behind(5));
  const CallStatus status = get.Get().status();
  EXPECT_EQ(status.detail().newest_revision(), 7u) << status;
  EXPECT_TRUE(status.is_transient());
}

}  // namespace
}  // namespace decree::rpc
