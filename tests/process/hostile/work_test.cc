// Small requests that cause much work.

#include <atomic>
#include <list>

#include <grpcpp/create_channel.h>

#include "decree/v1/kv.grpc.pb.h"
#include "tests/process/hostile/fixture.h"
#include "tests/support/from_text.h"

namespace decree::process {
namespace {

TEST_F(HostileTest, ThousandsOfAppendsToALargeValueHoldNobodyUp) {
  ASSERT_TRUE(other_->Put("long", std::string(kMiB - 10'000, 'x')).ok());
  std::atomic<int> done{0};
  const auto hostile = cluster_.NewClient(Seconds(30));
  const auto append = FromText<v1::AppendRequest>("key: 'long' suffix: 's'");
  for (int i = 0; i < 5000; ++i) hostile->Start(append, [&](const auto& response) { done += response.ok(); });
  ASSERT_TRUE(WaitFor([&] { return done > 10; }));
  ExpectOthersServed();
  EXPECT_LT(done, 2500) << "the others have waited for them";
}

TEST_F(HostileTest, ThousandsOfRangesThatAreTooLargeHoldNobodyUp) {
  std::atomic<int> puts{0};
  std::atomic<int> done{0};
  const auto hostile = cluster_.NewClient(Seconds(30));
  for (int i = 0; i <= 10'000; ++i) {
    hostile->Start(FromText<v1::PutRequest>(StrCat("key: 'k", i, "'")), [&](const auto& put) { puts += put.ok(); });
  }
  ASSERT_TRUE(WaitFor([&] { return puts > 10'000; }));
  const auto del = FromText<v1::DeleteRangeRequest>("prefix: 'k'");
  for (int i = 0; i < 5000; ++i) {
    hostile->Start(del, [&](const auto& response) { done += absl::IsFailedPrecondition(response.status()); });
  }
  ASSERT_TRUE(WaitFor([&] { return done > 10; }));
  ExpectOthersServed();
  EXPECT_LT(done, 2500) << "the others have waited for them";
}

TEST_F(HostileTest, TransactionsFullOfRangesOrOfPutsHoldNobodyUp) {
  std::string ranges;
  std::string puts;
  for (int i = 0; i < 128; ++i) ranges += StrCat("then {range {first: 'k", i, "' count_only: true}}");
  const auto hostile = cluster_.NewClient(Seconds(30));
  for (int part = 0; part < 100; ++part) {
    puts.clear();
    for (int i = 0; i < 128; ++i) puts += StrCat("then {put {key: 'k", i, "/", part, "'}}");
    ASSERT_TRUE(hostile->Txn(FromText<v1::TxnRequest>(puts)).ok());
  }
  const std::vector<v1::TxnRequest> txns{FromText<v1::TxnRequest>(ranges), FromText<v1::TxnRequest>(puts),
                                         FromText<v1::TxnRequest>(ranges + "otherwise {delete {key: 'k'}}")};
  const auto done = std::make_shared<std::atomic<int>>(0);
  for (size_t i = 0; i < 3000; ++i) hostile->Start(txns[i % txns.size()], [done](const auto&) { ++*done; });
  ASSERT_TRUE(WaitFor([&] { return *done > 100; }));
  ExpectOthersServed();
}

// They would take a GiB if they were made before there is room.
TEST_F(HostileTest, TransactionsWhoseLargeAnswersAreReadLateTakeLittleMemory) {
  constexpr size_t kTransactions = 1000;
  const std::string get = StrCat("then {get {key: '", kLarge, "'}}");
  const std::string write = get + "then {add {key: 'n' amount: 1}}";
  RawPipeline pipeline(cluster_.Endpoint(Follower()));
  for (uint64_t id = 1; id <= kTransactions; ++id) {
    *pipeline.Add(id).mutable_txn() = FromText<v1::TxnRequest>(id % 2 == 0 ? get : write);
    pipeline.Last().set_time_left_us(60'000'000);
  }
  ASSERT_TRUE(pipeline.Send());
  ExpectOthersServed();
  for (size_t read = 0; read < kTransactions;) {
    const auto answers = pipeline.Read(1);
    ASSERT_FALSE(answers.empty());
    read += answers.size();
    for (const auto& [id, answer] : answers) {
      ASSERT_TRUE(answer.has_txn()) << answer.error().ShortDebugString();
      EXPECT_EQ(answer.txn().results(0).get().kv().value().size(), kMiB);
    }
  }
}

TEST_F(HostileTest, StreamsThatNobodyReadsTakeLittleMemory) {
  for (int i = 0; i < 10; ++i) ASSERT_TRUE(other_->Put(StrCat("k", i), std::string(kMiB, 'x')).ok());
  grpc::ChannelArguments arguments;
  arguments.SetInt(GRPC_ARG_HTTP2_BDP_PROBE, 0);
  const auto stub = v1::KV::NewStub(
      grpc::CreateCustomChannel(cluster_.Endpoint(leader_), grpc::InsecureChannelCredentials(), arguments));
  const uint64_t before = cluster_.ResidentBytes(leader_);
  std::list<grpc::ClientContext> contexts(200);
  std::vector<std::unique_ptr<grpc::ClientReader<v1::RangeResponse>>> streams;
  for (grpc::ClientContext& context : contexts) streams.push_back(stub->StreamRange(&context, {}));
  AwaitFullRoom(leader_, before - 8 * kMiB);
  ExpectOthersServed();
  EXPECT_LT(cluster_.ResidentBytes(leader_), before + 100 * kMiB);
  for (grpc::ClientContext& context : contexts) context.TryCancel();
  EXPECT_TRUE(other_->Get(kLarge).ok()) << "their room comes back";
}

}  // namespace
}  // namespace decree::process
