#include "rpc/service/kv/kv_service.h"

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "decree/read_options.h"
#include "paxos/base/rare_case.h"
#include "rpc/common/read_token.h"
#include "rpc/service/kv/answers.h"
#include "tests/unit/rpc/served_node.h"

namespace decree::rpc {
namespace {

using grpc::StatusCode;
using testing::HasSubstr;

// What clients ask of one node.
class ServiceTest : public testing::Test {
 protected:
  explicit ServiceTest(uint32_t members, const Admission::Limits& limits = {}, const paxos::Options& core = {})
      : node_(members, limits, core) {}

  template <typename Request>
  Caller::Call& Send(const std::string& method, const Request& request, Duration time = Seconds(10)) {
    return client_.Send(StrCat("/decree.v1.KV/", method), request, time);
  }
  template <typename Response, typename Request>
  Caller::Answer<Response> Ask(const std::string& method, const Request& request, Duration time = Seconds(10)) {
    return client_.AnswerTo<Response>(Send(method, request, time));
  }
  Caller::Answer<v1::PutResponse> Put(const v1::PutRequest& put, Duration time = Seconds(10)) {
    return Ask<v1::PutResponse>("Put", put, time);
  }
  Caller::Answer<v1::GetResponse> Get(const std::string& key, v1::ReadMode mode = v1::READ_MODE_LINEARIZABLE,
                                      Duration time = Seconds(10)) {
    v1::GetRequest get;
    get.set_key(key);
    get.set_read(mode);
    return Ask<v1::GetResponse>("Get", get, time);
  }
  static v1::PutRequest MakePut(const std::string& key, const std::string& value) {
    v1::PutRequest put;
    put.set_key(key);
    put.set_value(value);
    return put;
  }

  ServedNode node_;
  Caller client_{node_.loop(), node_.address(), [this] { node_.Turn(); }};
};

// ---- A node alone, which leads ----

class KvServiceTest : public ServiceTest {
 protected:
  explicit KvServiceTest(const Admission::Limits& limits = {}, const paxos::Options& core = {})
      : ServiceTest(1, limits, core) {
    node_.AwaitLeadership();
  }
};

TEST_F(KvServiceTest, AWriteTellsWhereItWasCarriedOutAndWhatWasThere) {
  v1::PutRequest put = MakePut("k", "first");
  EXPECT_EQ(Put(put).response.version(), 1u);
  put.set_value("second");
  put.set_return_previous(true);
  const auto second = Put(put);
  ASSERT_TRUE(second.status.ok()) << second.status.error_message();
  EXPECT_EQ(second.response.header().node(), 1u);
  EXPECT_EQ(second.response.version(), 2u);
  EXPECT_EQ(second.response.previous().value(), "first");
  EXPECT_LT(second.response.previous().mod_revision(), second.response.header().revision());

  v1::DeleteRequest del;
  del.set_key("k");
  EXPECT_TRUE(Ask<v1::DeleteResponse>("Delete", del).response.deleted());
  const auto again = Ask<v1::DeleteResponse>("Delete", del);
  EXPECT_FALSE(again.response.deleted());
  EXPECT_EQ(again.response.header().revision(), second.response.header().revision() + 1) << "it changed something";
}

TEST_F(KvServiceTest, ErrorsCarryReasonCodes) {
  using Detail = v1::ErrorDetail;
  EXPECT_EQ(Put(MakePut(std::string(5000, 'k'), "v")).detail.reason(), Detail::REASON_TOO_LARGE);
  EXPECT_EQ(Put(MakePut("", "v")).detail.reason(), Detail::REASON_UNSPECIFIED);

  v1::TxnRequest txn;
  for (int i = 0; i < 2; ++i) *txn.add_then()->mutable_put() = MakePut("k", "v");
  EXPECT_EQ(Ask<v1::TxnResponse>("Txn", txn).detail.reason(), Detail::REASON_DUPLICATE_KEY);
  txn.mutable_then(1)->mutable_put()->set_key(std::string(5000, 'k'));
  EXPECT_EQ(Ask<v1::TxnResponse>("Txn", txn).detail.reason(), Detail::REASON_TOO_LARGE);
  for (int i = 0; i < 200; ++i) txn.add_then()->mutable_get()->set_key("k");
  EXPECT_EQ(Ask<v1::TxnResponse>("Txn", txn).detail.reason(), Detail::REASON_TOO_MANY_OPERATIONS);

  const uint64_t first = Put(MakePut("k", "1")).response.header().revision();
  v1::CompactRequest compact;
  compact.set_revision(Put(MakePut("k", "2")).response.header().revision() + 1);
  EXPECT_EQ(Ask<v1::CompactResponse>("Compact", compact).detail.reason(), Detail::REASON_FUTURE_REVISION);
  compact.set_revision(first + 1);
  ASSERT_TRUE(Ask<v1::CompactResponse>("Compact", compact).status.ok());
  v1::RangeRequest range;
  range.set_prefix("k");
  range.set_revision(first);
  EXPECT_EQ(Ask<v1::RangeResponse>("Range", range).detail.reason(), Detail::REASON_COMPACTED);
  range.set_revision(first + 2);
  EXPECT_EQ(Ask<v1::RangeResponse>("Range", range).detail.reason(), Detail::REASON_FUTURE_REVISION);
}

TEST(NoLeaderTest, TheErrorHasACode) {
  ServedNode node(3);
  Caller client(node.loop(), node.address(), [&] { node.Turn(); });
  v1::PutRequest put;
  put.set_key("k");
  const auto answer = client.AnswerTo<v1::PutResponse>(client.Send("/decree.v1.KV/Put", put, Seconds(20)));
  EXPECT_EQ(answer.detail.reason(), v1::ErrorDetail::REASON_ASK_ANOTHER);
  EXPECT_TRUE(answer.detail.no_leader());
}

TEST_F(KvServiceTest, AReadTellsWhatIsThereAndWhichPromiseWasKept) {
  Put(MakePut("k", "v"));
  const auto found = Get("k");
  EXPECT_EQ(found.response.kv().value(), "v");
  EXPECT_EQ(found.response.read(), v1::READ_MODE_LINEARIZABLE);
  EXPECT_FALSE(Get("none").response.found());
  EXPECT_EQ(node_.kv().stale_reads(), 0u);
  const auto stale = Get("k", v1::READ_MODE_STALE);
  EXPECT_EQ(stale.response.kv().value(), "v");
  EXPECT_EQ(stale.response.read(), v1::READ_MODE_STALE);
  EXPECT_EQ(node_.kv().stale_reads(), 1u);
}

TEST_F(KvServiceTest, WhatOlderMembersWouldNotUnderstandIsNotProposed) {
  v1::PutRequest put = MakePut("k", "v");
  put.mutable_header()->mutable_guard()->set_key("lock");
  EXPECT_THAT(Put(put).status.error_message(), HasSubstr("needs feature level 3"));
  v1::AddRequest add;
  add.set_key("k");
  EXPECT_THAT(Ask<v1::CounterResponse>("Add", add).status.error_message(), HasSubstr("decree upgrade finish"));
  v1::TxnRequest txn;
  txn.add_then()->mutable_get()->set_key("k");
  EXPECT_TRUE(Ask<v1::TxnResponse>("Txn", txn).response.succeeded()) << "it does not go into the log";
  txn.add_then()->mutable_put()->set_key("k");
  EXPECT_THAT(Ask<v1::TxnResponse>("Txn", txn).status.error_message(), HasSubstr("needs feature level 4"));
  v1::PutIfAbsentRequest create;
  create.set_key("k");
  EXPECT_TRUE(Ask<v1::PutIfAbsentResponse>("PutIfAbsent", create).response.created()) << "in the log it is a swap";
}

TEST_F(KvServiceTest, ATransactionTakesTheRoomOfItsOperationsUntilItIsAnswered) {
  v1::TxnRequest txn;
  for (int i = 0; i < 100; ++i) txn.add_then()->mutable_get()->set_key("k");
  Caller::Call& call = Send("Txn", txn);
  node_.is_stuck = true;
  node_.Pass(Seconds(3));  // Its lease is over.
  node_.TurnUntil([this] { return node_.admission().requests() == 1; });
  EXPECT_GT(node_.admission().bytes(), 100 * Admission::BytesOf(0));
  node_.is_stuck = false;
  client_.AnswerTo<v1::TxnResponse>(call);
  EXPECT_EQ(node_.admission().bytes(), 0u);
}

uint64_t ReadBeside() {
  const auto counts = RareCase::Counts();
  return counts.at("a get was read beside the loop") +
         counts.at("the records of a write's answer were read beside the loop");
}

TEST_F(KvServiceTest, WhatIsNotInMemoryIsReadBesideTheLoop) {
  const uint64_t before = ReadBeside();
  Put(MakePut("k", "first"));
  EXPECT_EQ(Get("k").response.kv().value(), "first");
  Put(MakePut("k", "second"));
  EXPECT_EQ(ReadBeside(), before);
  node_.DropCaches();
  EXPECT_EQ(Get("k").response.kv().value(), "second");
  EXPECT_EQ(ReadBeside(), before + 1);
  node_.DropCaches();
  EXPECT_EQ(Get("k").response.kv().value(), "second") << "it is kept here now";
  EXPECT_EQ(ReadBeside(), before + 1);

  // In a table of its own, of which LevelDB has kept nothing either.
  v1::PutRequest put = MakePut("k", "third");
  Put(put);
  node_.DropCaches();
  put.set_return_previous(true);
  EXPECT_EQ(Put(put).response.previous().value(), "third");
  EXPECT_EQ(ReadBeside(), before + 2);
}

TEST_F(KvServiceTest, ASwapIsMadeOrTellsWhatStoodInItsWay) {
  Put(MakePut("k", "v"));
  v1::CompareAndSwapRequest swap;
  swap.set_key("k");
  swap.set_value("w");
  swap.set_expected_absent(true);
  const auto refused = Ask<v1::CompareAndSwapResponse>("CompareAndSwap", swap);
  ASSERT_TRUE(refused.status.ok()) << refused.status.error_message();
  EXPECT_FALSE(refused.response.swapped());
  EXPECT_EQ(refused.response.current().value(), "v");
  swap.set_expected_mod_revision(refused.response.current().mod_revision());
  const auto made = Ask<v1::CompareAndSwapResponse>("CompareAndSwap", swap);
  EXPECT_TRUE(made.response.swapped());
  EXPECT_EQ(made.response.version(), 2u);
  EXPECT_EQ(Get("k").response.kv().value(), "w");
}

TEST_F(KvServiceTest, ARangeComesInPagesOfOneRevision) {
  for (const char* key : {"a", "b", "c"}) Put(MakePut(key, "old"));
  v1::RangeRequest range;
  range.set_limit(2);
  const auto first = Ask<v1::RangeResponse>("Range", range);
  ASSERT_EQ(first.response.kvs_size(), 2);
  EXPECT_EQ(first.response.kvs(1).key(), "b");
  Put(MakePut("c", "new"));
  range.set_first(first.response.next());
  range.set_revision(first.response.revision());
  const auto second = Ask<v1::RangeResponse>("Range", range);
  ASSERT_EQ(second.response.kvs_size(), 1);
  EXPECT_EQ(second.response.kvs(0).value(), "old");
  EXPECT_EQ(second.response.next(), "");
  range.set_revision(1'000'000);
  EXPECT_EQ(Ask<v1::RangeResponse>("Range", range).status.error_code(), StatusCode::OUT_OF_RANGE);
}

TEST_F(KvServiceTest, WhatIsOverALimitIsRefusedWithTheLimit) {
  const auto expect_refusal = [](const auto& answer, const std::string& text) {
    EXPECT_EQ(answer.status.error_code(), StatusCode::INVALID_ARGUMENT) << text;
    EXPECT_THAT(answer.status.error_message(), HasSubstr(text));
    EXPECT_EQ(answer.detail.outcome(), v1::ErrorDetail::OUTCOME_NOT_EXECUTED) << text;
  };
  expect_refusal(Put(MakePut("", "v")), "key");
  expect_refusal(Put(MakePut(std::string(4097, 'k'), "v")), "4096");
  expect_refusal(Put(MakePut("k", std::string((3 << 19) + 1, 'v'))), "1572864");
  expect_refusal(Get(""), "key");
  v1::CompareAndSwapRequest swap;
  swap.set_key("k");
  expect_refusal(Ask<v1::CompareAndSwapResponse>("CompareAndSwap", swap), "must name what it expects");
  EXPECT_EQ(node_.admission().requests(), 0u);
}

TEST_F(KvServiceTest, LeasesAndLargerValuesWaitForTheUpgrade) {
  v1::PutRequest leased = MakePut("k", "v");
  leased.set_lease(7);
  for (const v1::PutRequest& put : {leased, MakePut("k", std::string((1 << 20) + 1, 'v'))}) {
    EXPECT_THAT(Put(put).status.error_message(), HasSubstr("needs feature level 7"));
  }
}

TEST_F(KvServiceTest, ARequestOfASessionIsCarriedOutOnce) {
  const uint64_t session = Ask<v1::OpenSessionResponse>("OpenSession", v1::OpenSessionRequest()).response.session();
  ASSERT_NE(session, 0u);
  v1::PutRequest put = MakePut("k", "once");
  put.mutable_header()->set_session(session);
  put.mutable_header()->set_number(1);
  const auto first = Put(put);
  Put(MakePut("k", "between"));
  const auto repeated = Put(put);
  EXPECT_EQ(repeated.response.header().revision(), first.response.header().revision());
  EXPECT_EQ(Get("k").response.kv().value(), "between");

  v1::OutcomeRequest outcome;
  *outcome.mutable_header() = put.header();
  const auto told = Ask<v1::OutcomeResponse>("Outcome", outcome);
  EXPECT_EQ(told.response.state(), v1::OutcomeResponse::STATE_ANSWERED);
  EXPECT_EQ(told.response.answer().version(), 1u);
  outcome.mutable_header()->set_number(2);
  EXPECT_EQ(Ask<v1::OutcomeResponse>("Outcome", outcome).response.state(), v1::OutcomeResponse::STATE_NOT_YET);
  outcome.set_settle(true);
  EXPECT_EQ(Ask<v1::OutcomeResponse>("Outcome", outcome).response.state(), v1::OutcomeResponse::STATE_SETTLED);

  v1::CloseSessionRequest close;
  close.mutable_header()->set_session(session);
  EXPECT_TRUE(Ask<v1::CloseSessionResponse>("CloseSession", close).status.ok());
  outcome.set_settle(false);
  const auto unknown = Ask<v1::OutcomeResponse>("Outcome", outcome);
  EXPECT_EQ(unknown.status.error_code(), StatusCode::NOT_FOUND);
  EXPECT_EQ(unknown.detail.reason(), v1::ErrorDetail::REASON_SESSION_UNKNOWN);
  EXPECT_EQ(unknown.detail.outcome(), v1::ErrorDetail::OUTCOME_UNKNOWN);
}

TEST_F(KvServiceTest, APipelineAnswersEachRequestUnderItsId) {
  v1::RequestBatch batch;
  const auto add = [&batch](uint64_t id) {
    v1::PipelinedRequest* const request = batch.add_requests();
    request->set_id(id);
    return request;
  };
  *add(1)->mutable_put() = MakePut("k", "v");
  *add(2)->mutable_put() = MakePut("", "v");
  add(3);
  add(4)->mutable_get()->set_key("none");
  Caller::Call& stream = client_.Begin("/decree.v1.KV/Pipeline", Seconds(10));
  client_.Write(stream, batch);
  std::map<uint64_t, v1::PipelinedResponse> answers;
  while (answers.size() < 4) {
    v1::ResponseBatch responses;
    ASSERT_TRUE(client_.Read(stream, responses));
    for (const v1::PipelinedResponse& response : responses.responses()) answers[response.id()] = response;
  }
  EXPECT_EQ(answers[1].put().version(), 1u);
  EXPECT_EQ(answers[2].error().code(), StatusCode::INVALID_ARGUMENT);
  EXPECT_EQ(answers[3].error().code(), StatusCode::UNIMPLEMENTED);
  EXPECT_FALSE(answers[4].get().found());
  EXPECT_EQ(node_.admission().requests(), 0u);
}

TEST_F(KvServiceTest, AnEndOfAPipelineHasItsDetail) {
  Caller::Call& stream = client_.Begin("/decree.v1.KV/Pipeline", Seconds(10));
  v1::GetRequest no_batch;
  no_batch.set_key("\xff");
  client_.Write(stream, no_batch);
  const auto end = client_.AnswerTo<v1::ResponseBatch>(stream);
  EXPECT_EQ(end.status.error_code(), StatusCode::INVALID_ARGUMENT);
  EXPECT_THAT(end.status.error_message(), HasSubstr("is not a valid decree.v1.RequestBatch"));
  EXPECT_EQ(end.detail.outcome(), v1::ErrorDetail::OUTCOME_UNKNOWN);
}

// However many requests a message has, others have their turn.
TEST_F(KvServiceTest, ALongBatchIsServedInTurns) {
  constexpr uint64_t kRequests = 6000;
  constexpr uint64_t kAtOnce = 1024;
  v1::RequestBatch batch;
  for (uint64_t id = 1; id <= kRequests; ++id) {
    v1::PipelinedRequest& request = *batch.add_requests();
    request.set_id(id);
    request.mutable_get()->set_key("none");
    request.mutable_get()->set_read(v1::READ_MODE_STALE);
  }
  Caller::Call& stream = client_.Begin("/decree.v1.KV/Pipeline", Seconds(20));
  client_.Write(stream, batch);
  uint64_t served = node_.kv().stale_reads();
  while (served < kRequests) {
    node_.Turn();
    // A message is served when it comes, and goes on at the end of that turn.
    EXPECT_LE(node_.kv().stale_reads() - served, 2 * kAtOnce);
    served = node_.kv().stale_reads();
  }
}

TEST_F(KvServiceTest, ANodeThatStopsSendsWhoeverAsksToAnother) {
  node_.kv().Close();
  const auto put = Put(MakePut("k", "v"));
  EXPECT_EQ(put.status.error_code(), StatusCode::UNAVAILABLE);
  EXPECT_THAT(put.status.error_message(), HasSubstr("n1 is shutting down"));
  EXPECT_EQ(put.detail.outcome(), v1::ErrorDetail::OUTCOME_NOT_EXECUTED);
  EXPECT_EQ(put.detail.reason(), v1::ErrorDetail::REASON_ASK_ANOTHER);
}

// It tries again and again, and its time may run out while it stands in line once more.
TEST_F(KvServiceTest, ADeleteThatHasWaitedForTheDiskInVainIsToldSo) {
  node_.node().SetDisk({.room = paxos::Room::kNone, .missing_bytes = 5 << 20, .directory = "data"});
  node_.TurnUntil([this] { return node_.node().replica().FindFullDisk(paxos::Room::kToFree).has_value(); });
  v1::DeleteRequest request;
  request.set_key("k");
  const auto refusals = [] { return RareCase::Counts().at("a write waits because too many do"); };
  const uint64_t before = refusals();
  Caller::Call& call = Send("Delete", request);
  node_.TurnUntil([&] { return refusals() > before; });
  node_.is_stuck = true;
  node_.TurnUntil([this] { return node_.kv().write_counts().waiting() == 1; });
  node_.Pass(Seconds(10));
  const auto refused = client_.AnswerTo<v1::DeleteResponse>(call);
  node_.is_stuck = false;
  EXPECT_EQ(refused.detail.reason(), v1::ErrorDetail::REASON_DISK_FULL);
  EXPECT_THAT(refused.status.error_message(), HasSubstr("lacks 5 MiB of free space at data"));
}

// ---- The same, with room for two requests ----

class CrowdedKvServiceTest : public KvServiceTest {
 protected:
  CrowdedKvServiceTest() : KvServiceTest({.requests_max = 2}) {}

  // As many writes as there is room for, which are not carried out while the node is stuck.
  std::vector<Caller::Call*> FillUp() {
    node_.is_stuck = true;
    std::vector<Caller::Call*> calls;
    for (const char* key : {"a", "b"}) calls.push_back(&Send("Put", MakePut(key, "v")));
    node_.TurnUntil([this] { return node_.admission().requests() == 2; });
    return calls;
  }
};

TEST_F(CrowdedKvServiceTest, WhatFindsNoRoomIsRefusedAndWhatWasLetInIsServed) {
  const std::vector<Caller::Call*> calls = FillUp();
  const auto refused = Put(MakePut("c", "v"));
  EXPECT_EQ(refused.status.error_code(), StatusCode::RESOURCE_EXHAUSTED);
  EXPECT_THAT(refused.status.error_message(), HasSubstr("n1 has 2 requests"));
  EXPECT_EQ(refused.detail.outcome(), v1::ErrorDetail::OUTCOME_NOT_EXECUTED);
  EXPECT_GT(refused.detail.retry_after_ms(), 0u);
  node_.is_stuck = false;
  for (Caller::Call* call : calls) EXPECT_TRUE(client_.AnswerTo<v1::PutResponse>(*call).status.ok());
  EXPECT_FALSE(Get("c").response.found());
  EXPECT_EQ(node_.admission().requests(), 0u);
}

TEST_F(CrowdedKvServiceTest, WhoeverGoesAwayLeavesItsPlace) {
  for (Caller::Call* call : FillUp()) call->context.TryCancel();
  node_.is_stuck = false;
  node_.TurnUntil([this] { return node_.admission().requests() == 0; });
  EXPECT_TRUE(Put(MakePut("c", "v")).status.ok());
}

// ---- The same, with room in the queue for the log for two commands ----

class FullQueueTest : public KvServiceTest {
 protected:
  FullQueueTest() : KvServiceTest({}, Core()) {}

  static paxos::Options Core() {
    paxos::Options core;
    core.command_bytes_max = 700;
    core.pending_bytes_max = 1500;
    return core;
  }
  // More writes than the queue has room for, which are not carried out while the node is stuck.
  std::vector<Caller::Call*> FillUp(Duration time) {
    node_.is_stuck = true;
    std::vector<Caller::Call*> calls;
    for (const char* key : {"a", "b", "c", "d", "e", "f"}) {
      calls.push_back(&Send("Put", MakePut(key, std::string(500, 'v')), time));
    }
    node_.TurnUntil([this] { return node_.admission().requests() == 6; });
    return calls;
  }
};

TEST_F(FullQueueTest, AWriteThatFindsNoRoomThereTriesAgain) {
  const std::vector<Caller::Call*> calls = FillUp(Seconds(10));
  node_.is_stuck = false;
  for (Caller::Call* call : calls) {
    const auto put = client_.AnswerTo<v1::PutResponse>(*call);
    EXPECT_TRUE(put.status.ok()) << put.status.error_message();
  }
}

TEST_F(FullQueueTest, AWriteThatFindsNoRoomInTimeWasNotCarriedOut) {
  const std::vector<Caller::Call*> calls = FillUp(Seconds(10));
  node_.Pass(Seconds(10));
  for (Caller::Call* call : calls) {
    const auto put = client_.AnswerTo<v1::PutResponse>(*call);
    EXPECT_EQ(put.status.error_code(), StatusCode::DEADLINE_EXCEEDED);
    EXPECT_EQ(put.detail.outcome(), v1::ErrorDetail::OUTCOME_NOT_EXECUTED);
    EXPECT_THAT(put.status.error_message(), HasSubstr("before n1 could propose the write"));
  }
  node_.is_stuck = false;
  node_.AwaitLeadership();
  node_.TurnUntil([this] { return node_.admission().requests() == 0; });
  for (const char* key : {"a", "f"}) EXPECT_FALSE(Get(key).response.found());
  EXPECT_EQ(node_.kv().write_counts().expired(), 6u);
}

TEST_F(FullQueueTest, AWriteWhoseCallIsCancelledIsNotProposed) {
  const std::vector<Caller::Call*> calls = FillUp(Seconds(10));
  calls.front()->context.TryCancel();
  client_.Status(*calls.front());
  Get("a", v1::READ_MODE_STALE);  // It arrives behind the cancellation.
  node_.is_stuck = false;
  EXPECT_TRUE(client_.AnswerTo<v1::PutResponse>(*calls.back()).status.ok());
  EXPECT_FALSE(Get("a").response.found());
  EXPECT_EQ(node_.kv().write_counts().abandoned(), 1u);
}

// ---- One of three, which the others do not answer ----

class LeaderlessKvServiceTest : public ServiceTest {
 protected:
  LeaderlessKvServiceTest() : ServiceTest(3) {}
};

TEST_F(LeaderlessKvServiceTest, WritesAndFreshReadsSayThatNobodyLeads) {
  const auto put = Put(MakePut("k", "v"), Seconds(1));
  EXPECT_EQ(put.status.error_code(), StatusCode::UNAVAILABLE);
  EXPECT_THAT(put.status.error_message(), HasSubstr("no leader"));
  EXPECT_THAT(put.status.error_message(), HasSubstr("not carried out"));
  EXPECT_EQ(put.detail.outcome(), v1::ErrorDetail::OUTCOME_NOT_EXECUTED);
  EXPECT_EQ(put.detail.reason(), v1::ErrorDetail::REASON_ASK_ANOTHER);
  const auto get = Get("k", v1::READ_MODE_LINEARIZABLE, Seconds(1));
  EXPECT_EQ(get.status.error_code(), StatusCode::UNAVAILABLE);
  EXPECT_THAT(get.status.error_message(), HasSubstr("a stale read (--read stale) would succeed"));
  const auto stale = Get("k", v1::READ_MODE_STALE);
  EXPECT_TRUE(stale.status.ok()) << stale.status.error_message();
}

TEST_F(LeaderlessKvServiceTest, AFollowerNamesTheLeaderToThoseWhoWantNoForwarding) {
  node_.Follow(5);
  v1::PutRequest put = MakePut("k", "v");
  put.mutable_header()->set_no_forwarding(true);
  const auto refused = Put(put);
  EXPECT_EQ(refused.status.error_code(), StatusCode::UNAVAILABLE);
  EXPECT_THAT(refused.status.error_message(), HasSubstr("n1 is not the leader"));
  EXPECT_EQ(refused.detail.leader(), 2u);
  EXPECT_EQ(refused.detail.leader_address(), paxos::Voters(3).members[1].client_address);
  v1::GetRequest get;
  get.set_key("k");
  get.set_no_forwarding(true);
  EXPECT_EQ(Ask<v1::GetResponse>("Get", get).detail.leader(), 2u);
}

TEST_F(LeaderlessKvServiceTest, AReadWaitsForItsTokensRevisionAndNotForTheLeadersAnswer) {
  node_.Follow(5);
  ReadToken token = ReadToken::Decode(Get("k", v1::READ_MODE_STALE).response.header().token()).value();
  ++token.revision;
  v1::GetRequest get;
  get.set_key("k");
  ReadOptions::AtLeast(token.Encode()).ApplyTo(get);
  Caller::Call& call = Send("Get", get);
  node_.TurnUntil([&] { return node_.admission().requests() == 1; });

  v1::Command put;
  put.mutable_put()->set_key("k");
  const paxos::Ballot ballot = paxos::B(5, 2);
  const paxos::SlotEntry entry{.slot = paxos::kFirstSlot, .entry = paxos::Value(put.SerializeAsString(), ballot)};
  node_.node().OnMessage(
      paxos::From(2, 1, paxos::Accept{.ballot = ballot, .chosen_index = entry.slot, .entries = {entry}}));
  const auto answer = client_.AnswerTo<v1::GetResponse>(call);
  EXPECT_TRUE(answer.response.found()) << answer.status.error_message();
  EXPECT_EQ(answer.response.read(), v1::READ_MODE_AT_LEAST);
  EXPECT_FALSE(answer.response.header().has_staleness_us()) << "nothing was echoed";
}

// It asks the leader how far it must have come, and answers when it has.
TEST_F(LeaderlessKvServiceTest, AFollowerReadsAtTheLeadersIndex) {
  node_.Follow(5);
  v1::GetRequest get;
  get.set_key("k");
  Caller::Call& call = Send("Get", get);
  std::optional<paxos::ReadIndexRequest> asked;
  node_.TurnUntil([&] {
    for (const paxos::Envelope& sent : node_.transport().sent) {
      const auto* const request = std::get_if<paxos::ReadIndexRequest>(&sent.message);
      if (request != nullptr && sent.to == paxos::NodeId(2)) asked = *request;
    }
    return asked.has_value();
  });
  node_.node().OnMessage(paxos::From(
      2, 1, paxos::ReadIndexAnswer{.request = asked->request, .served = true, .index = {}, .ballot = paxos::B(5, 2)}));
  const auto answer = client_.AnswerTo<v1::GetResponse>(call);
  EXPECT_TRUE(answer.status.ok()) << answer.status.error_message();
  EXPECT_EQ(answer.response.header().node(), 1u);
  EXPECT_EQ(answer.response.read(), v1::READ_MODE_LINEARIZABLE);
}

TEST_F(LeaderlessKvServiceTest, IsReadyWhileItHearsAQuorum) {
  node_.Turn();
  EXPECT_FALSE(node_.kv().IsReady());
  node_.Follow(5);
  node_.Turn();
  EXPECT_TRUE(node_.kv().IsReady());
  node_.TurnUntil([this] {
    node_.Pass(Milliseconds(20));
    return !node_.kv().IsReady();
  });
  node_.Follow(50);
  node_.Turn();
  EXPECT_TRUE(node_.kv().IsReady());
}

TEST_F(LeaderlessKvServiceTest, QuarantinedNodeSendsWritesToAnotherNode) {
  node_.Follow(5);
  paxos::StateReport report;
  report.states = {{.slot = {}, .digest = 77}};
  for (const uint32_t peer : {2, 3}) node_.node().OnMessage(paxos::From(peer, 1, report));
  node_.TurnUntil([this] { return !node_.node().replica().may_serve(); });
  const auto put = Put(MakePut("k", "v"));
  EXPECT_EQ(put.detail.reason(), v1::ErrorDetail::REASON_ASK_ANOTHER);
  EXPECT_EQ(put.detail.outcome(), v1::ErrorDetail::OUTCOME_NOT_EXECUTED);
  EXPECT_THAT(put.status.error_message(), HasSubstr("n1 cannot serve requests"));
  EXPECT_FALSE(node_.kv().IsReady());
}

TEST(VerdictTest, OnlyTheStateMachineSpeaksForAllCopiesOfAWrite) {
  const auto is_verdict = [](v1::CommandResult::Refusal refusal) {
    v1::CommandResult result;
    result.set_refusal(refusal);
    return IsVerdict(RefusalOf(result));
  };
  EXPECT_TRUE(is_verdict(v1::CommandResult::REFUSAL_GUARD));
  EXPECT_TRUE(is_verdict(v1::CommandResult::REFUSAL_SETTLED));
  EXPECT_FALSE(is_verdict(v1::CommandResult::REFUSAL_SESSION_FULL));
  EXPECT_FALSE(is_verdict(v1::CommandResult::REFUSAL_SESSION_UNKNOWN));
  EXPECT_FALSE(IsVerdict(NotExecuted(absl::StatusCode::kFailedPrecondition, "an alarm stops all writes")));
}

TEST(RestoredKvServiceTest, JumpsBeforeItServesTheFirstWrite) {
  ServedNode node(1, {}, {}, /*must_jump=*/true);
  Caller client(node.loop(), node.address(), [&node] { node.Turn(); });
  v1::PutRequest put;
  put.set_key("k");
  Caller::Call& call = client.Send("/decree.v1.KV/Put", put, Seconds(10));
  node.TurnUntil([&node] { return node.admission().requests() == 1; });
  node.AwaitLeadership();
  const auto answer = client.AnswerTo<v1::PutResponse>(call);
  ASSERT_TRUE(answer.status.ok()) << answer.status.error_message();
  EXPECT_GT(answer.response.header().revision(), kv::RevisionJumps::kDistanceMin);
  EXPECT_TRUE(node.kv().IsReady());
}

}  // namespace
}  // namespace decree::rpc
