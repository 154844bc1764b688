// Transactions, on real nodes.

#include <atomic>
#include <thread>

#include <gmock/gmock.h>
#include <grpcpp/create_channel.h>
#include <gtest/gtest.h>

#include "decree/v1/kv.grpc.pb.h"
#include "rpc/client/errors.h"
#include "tests/process/support/process_cluster.h"
#include "tests/support/from_text.h"

namespace decree::process {
namespace {

using testing::HasSubstr;

v1::TxnRequest Txn(const std::string& text) { return FromText<v1::TxnRequest>(text); }

constexpr int kAccounts = 4;
constexpr int kBalance = 100;

// Returns what all accounts hold together; none is overdrawn.
int Total(const v1::RangeResponse& accounts) {
  int total = 0;
  for (const v1::KeyValue& account : accounts.kvs()) {
    EXPECT_GE(std::stoi(account.value()), 0);
    total += std::stoi(account.value());
  }
  return total;
}

// Whether the money has moved.
bool Transfer(Client& client, int from, int to) {
  const StatusOr<v1::TxnResponse> response = client.Txn(
      Txn(StrCat("then {add {key: 'transfers' amount: 1}} then {add {key: 'a", to, "' amount: 30}} then {add {key: 'a",
                 from, "' amount: -30 min: 0}} then {range {prefix: 'a'}}")));
  if (response.ok()) {
    EXPECT_EQ(Total(response->results(3).range()), kAccounts * kBalance);
  } else {
    EXPECT_EQ(rpc::ErrorDetailOf(response.status()).refused_operation(), 3u) << response.status();
  }
  return response.ok();
}

TEST(TransactionTest, PlainArgumentsChooseBetweenTwoLists) {
  ProcessCluster cluster(1);
  const auto client = cluster.NewClient(Seconds(60));
  const auto take = [&](const std::string& owner) {
    return client->Txn({Subject::Key("lock").IsMissing()}, Operations().Put("lock", owner), Operations().Get("lock"));
  };
  EXPECT_TRUE(take("first").value().succeeded());
  const v1::TxnResponse late = take("second").value();
  EXPECT_FALSE(late.succeeded());
  EXPECT_EQ(late.results(0).get().kv().value(), "first");
}

TEST(TransactionTest, ABankLosesNoMoneyAndRepeatsNoTransferThoughItsLeaderDies) {
  ProcessCluster cluster(3);
  const uint32_t leader = cluster.AwaitLeader();
  const auto client = cluster.NewClient(Seconds(60));
  for (int i = 0; i < kAccounts; ++i) ASSERT_TRUE(client->Put(StrCat("a", i), StrCat(kBalance)).ok());
  std::atomic<int> transfers{0};
  std::vector<std::jthread> threads;
  for (int from = 0; from < kAccounts; ++from) {
    threads.emplace_back([&, from](const std::stop_token& stop) {
      for (int i = 0; !stop.stop_requested(); ++i) transfers += Transfer(*client, from, (from + 1 + i % 3) % kAccounts);
    });
  }
  const auto audit_until = [&](int count) {
    return WaitFor([&] {
      for (const std::string read : {"LINEARIZABLE", "STALE"}) {
        const auto audit =
            client->Txn(Txn("read: READ_MODE_" + read + " then {get {key: 'transfers'}} then {range {prefix: 'a'}}"));
        if (!audit.ok() || !audit->results(0).get().found()) continue;
        EXPECT_EQ(Total(audit->results(1).range()), kAccounts * kBalance);
      }
      return transfers >= count;
    });
  };
  ASSERT_TRUE(audit_until(200));
  cluster.Kill(leader);
  ASSERT_TRUE(audit_until(transfers + 200));
  threads.clear();
  EXPECT_EQ(client->Get("transfers")->kv().value(), StrCat(transfers.load()));
  EXPECT_TRUE(cluster.AwaitAgreement());
}

TEST(TransactionTest, AFollowerTellsAllResultsAlsoToARepeatAndAsItsOutcome) {
  ProcessCluster cluster(3);
  const uint32_t follower = cluster.AwaitLeader() % 3 + 1;
  const auto client = cluster.NewClient(Seconds(30));
  ASSERT_TRUE(client->Txn(Txn("then {put {key: 'a' value: '1'}} then {put {key: 'b' value: '2'}}")).ok());
  const auto stub =
      v1::KV::NewStub(grpc::CreateChannel(cluster.Endpoint(follower), grpc::InsecureChannelCredentials()));
  v1::OpenSessionResponse opened;
  grpc::ClientContext opening;
  ASSERT_TRUE(stub->OpenSession(&opening, {}, &opened).ok());
  v1::TxnRequest txn =
      Txn("header {number: 1} compares {key: 'a' value: '0'} otherwise {add {key: 'a' amount: 5 return_previous: true}}"
          "otherwise {txn {then {range {reverse: true keys_only: true limit: 1}} then {get {key: 'none'}}}}"
          "otherwise {delete_range {prefix: 'b' return_previous: true}} otherwise {get {key: 'a'}}");
  txn.mutable_header()->set_session(opened.session());
  const std::string old = " create_revision: 2 mod_revision: 2 version: 1}";
  const std::string expected =
      FromText<v1::TxnResponse>(
          StrCat("results {counter {old_number: 1 new_number: 6 version: 2 previous {key: 'a' value: '1'", old, "}}",
                 "results {txn {succeeded: true results {range {count: 1 next: 'b' kvs {key: 'b'", old,
                 "}} results {get {}}}}", "results {delete_range {deleted: 1 previous {key: 'b' value: '2'", old, "}}",
                 "results {get {found: true kv {key: 'a' value: '6' create_revision: 2 mod_revision: 3 version: 2}}}"))
          .ShortDebugString();
  for (int copy = 0; copy < 2; ++copy) {
    grpc::ClientContext context;
    v1::TxnResponse response;
    ASSERT_TRUE(stub->Txn(&context, txn, &response).ok());
    EXPECT_EQ(response.header().revision(), 3u);
    response.clear_header();
    EXPECT_EQ(response.ShortDebugString(), expected);
    ASSERT_TRUE(client->Put("a", "other").ok());
  }
  for (const bool settle : {false, true}) {
    EXPECT_EQ(client->Outcome(opened.session(), 1, settle)->answer().txn().ShortDebugString(), expected);
  }
  ASSERT_TRUE(client->Compact(0).ok());
  EXPECT_TRUE(WaitFor([&] {
    return client->Put("other", "").ok() &&
           client->Outcome(opened.session(), 1, false)->answer().txn().records_omitted();
  }));
}

TEST(TransactionTest, OneThatOnlyReadsTakesNoSlotAndIfStaleNoQuorum) {
  ProcessCluster cluster(3);
  const uint32_t leader = cluster.AwaitLeader();
  const auto client = cluster.NewClient(Seconds(30));
  ASSERT_TRUE(client->Put("k", "v").ok());
  const uint64_t chosen = cluster.StatusOf(leader).chosen_index();
  v1::TxnRequest read = Txn("compares {key: 'k' exists: true} then {get {key: 'k'}}");
  EXPECT_EQ(client->Txn(read).value().results(0).get().kv().value(), "v");
  EXPECT_EQ(cluster.StatusOf(leader).chosen_index(), chosen);
  for (const uint32_t other : {leader % 3 + 1, (leader + 1) % 3 + 1}) cluster.Kill(other);
  read.set_read(v1::READ_MODE_STALE);
  EXPECT_TRUE(client->Txn(read).value().succeeded());
  cluster.Kill(leader);  // The client would wait for it to close the session.
}

TEST(TransactionTest, TheLargestIsTakenAndOthersAreToldWhatIsWrong) {
  ProcessCluster cluster(3);
  cluster.AwaitLeader();
  const auto client = cluster.NewClient(Seconds(30));
  std::string largest;
  for (int i = 0; i < 128; ++i) {
    largest +=
        StrCat("compares {key: 'k", i, "' version: 0} then {put {key: 'k", i, "' value: '", std::string(16'000, 'v'),
               "'}} otherwise {range {first: 'a' end: 'b' prefix: 'a' limit: 1 reverse: true keys_only: true "
               "min_mod_revision: 1 max_mod_revision: 1 min_create_revision: 1 max_create_revision: 1 sort: 1}}");
  }
  for (const bool succeeded : {true, false}) EXPECT_EQ(client->Txn(Txn(largest)).value().succeeded(), succeeded);

  const auto refusal = [&](const v1::TxnRequest& txn) {
    const Status status = client->Txn(txn).status();
    EXPECT_TRUE(absl::IsInvalidArgument(status) && !rpc::MayHaveHappened(status)) << status;
    return std::string(status.message());
  };
  EXPECT_THAT(refusal(Txn(largest + "then {get {key: 'k'}}")), HasSubstr("129 operations"));
  EXPECT_THAT(refusal(Txn("read: READ_MODE_STALE then {delete {key: 'k'}}")), HasSubstr("cannot have a read mode"));
  EXPECT_THAT(refusal(Txn("then {put {header {guard {key: 'l'}} key: 'k'}}")), HasSubstr("then 1: only the outermost"));
  EXPECT_THAT(refusal(Txn("then {range {revision: 1}}")), HasSubstr("must not set revision"));
  v1::TxnRequest large = Txn("then {put {key: 'a'}} then {put {key: 'b'}}");
  for (v1::TxnOperation& put : *large.mutable_then()) put.mutable_put()->set_value(std::string(1 << 20, 'v'));
  EXPECT_THAT(refusal(large), HasSubstr("size in bytes"));
  v1::TxnRequest deep;
  v1::TxnRequest* inner = &deep;
  for (int level = 1; level < 128; ++level) inner = inner->add_then()->mutable_txn();
  EXPECT_THAT(refusal(deep), HasSubstr("nested far too deeply"));
}

}  // namespace
}  // namespace decree::process
