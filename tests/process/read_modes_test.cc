// Reads in all modes, at all nodes: what they promise, what they cost, and where a client sends them.

#include <signal.h>

#include <functional>
#include <set>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "decree/page_keys.h"
#include "decree/range_reader.h"
#include "rpc/client/errors.h"
#include "rpc/common/read_modes.h"
#include "rpc/common/read_token.h"
#include "tests/process/support/load.h"
#include "tests/process/support/process_cluster.h"
#include "tests/support/from_text.h"
#include "tests/support/linearizability.h"

namespace decree::process {
namespace {

using testing::HasSubstr;

// Calls `expect` with the answer to each kind of request that reads.
template <typename Expect>
void ReadEachWay(Client& client, const ReadOptions& read, const Expect& expect) {
  expect(client.Get("k", read));
  expect(client.Range(v1::RangeRequest(), {.read = read}));
  expect(client.History(FromText<v1::HistoryRequest>("key: 'k'"), {.read = read}));
  expect(client.Txn(FromText<v1::TxnRequest>("then {get {key: 'k'}}"), {.read = read}));
}

class ReadModesTest : public testing::Test {
 protected:
  std::unique_ptr<Client> NewClient(const std::function<void(ClientOptions&)>& change) const {
    ClientOptions options = cluster_.NewClient()->options();
    change(options);
    return *Client::Create(std::move(options));
  }
  // Returns the token.
  std::string Put(const std::string& value) {
    return cluster_.NewClient(Seconds(20))->Put("k", value)->header().token();
  }

  ProcessCluster cluster_{3, {.init = {}, .serve = {}, .has_proxies = true}};
  const uint32_t leader_ = cluster_.AwaitLeaderOfAll();
  const uint32_t follower_ = leader_ % 3 + 1;
};

TEST_F(ReadModesTest, EveryKindOfReadTellsWhatWasProven) {
  const std::string token = Put("v");
  const auto client = cluster_.NewClientOf(follower_);
  ASSERT_TRUE(client->Get("k").ok());
  for (const ReadOptions& read : {ReadOptions(), ReadOptions(v1::READ_MODE_QUORUM), ReadOptions::Any(),
                                  ReadOptions::AtLeast(token), ReadOptions::Bounded(Seconds(30))}) {
    SCOPED_TRACE(rpc::NameOf(read.mode));
    ReadEachWay(*client, read, [&](const auto& response) {
      ASSERT_TRUE(response.ok()) << response.status();
      EXPECT_EQ(response->read(), read.mode);
      EXPECT_EQ(response->header().node(), follower_);
      EXPECT_EQ(response->header().token(), token);
      EXPECT_TRUE(response->header().has_staleness_us());
      EXPECT_EQ(response->header().staleness_us() > 0, rpc::IsLocal(read.mode));
    });
    auto of_the_past = FromText<v1::RangeRequest>("revision: 1");
    read.ApplyTo(of_the_past);
    EXPECT_FALSE(client->Range(of_the_past)->header().has_staleness_us());
  }
}

TEST_F(ReadModesTest, BoundedReadsCostNoMessageAndQuorumReadsARound) {
  const std::string token = Put("v");
  const auto at_follower = cluster_.NewClientOf(follower_);
  const auto at_leader = cluster_.NewClientOf(leader_);
  ASSERT_TRUE(WaitFor([&] {
    const auto get = at_follower->Get("k", ReadOptions::Any());
    return get->found() && get->header().has_staleness_us();
  }));
  for (int i = 0; i < 20; ++i) {
    EXPECT_TRUE(at_follower->Get("k", ReadOptions::Bounded(Seconds(30))).ok());
    EXPECT_TRUE(at_follower->Get("k", ReadOptions::AtLeast(token)).ok());
    EXPECT_TRUE(at_leader->Get("k", v1::READ_MODE_QUORUM).ok());
  }
  EXPECT_EQ(cluster_.StatusOf(follower_).reads_at_leaders_index(), 0u);
  EXPECT_EQ(cluster_.StatusOf(leader_).reads_by_round(), 20u);
  EXPECT_EQ(cluster_.StatusOf(leader_).reads_under_lease(), 0u);
}

TEST_F(ReadModesTest, ANodeThatIsCutOffServesWhatItCanProveAndNamesIt) {
  const std::string old_token = Put("old");
  const auto client = cluster_.NewClientOf(follower_, Seconds(1));
  ASSERT_TRUE(WaitFor([&] { return client->Get("k").ok(); }));
  cluster_.Isolate(follower_);
  const std::string token = Put("new");

  const Status behind = client->Get("k", ReadOptions::AtLeast(token)).status();
  EXPECT_THAT(std::string(behind.message()),
              HasSubstr("is at revision 2 and has not caught up with the read token's revision 3"));
  EXPECT_EQ(rpc::ErrorDetailOf(behind).newest_revision(), 2u);
  const v1::ErrorDetail too_stale =
      rpc::ErrorDetailOf(client->Get("k", ReadOptions::Bounded(Milliseconds(200))).status());
  EXPECT_EQ(too_stale.reason(), v1::ErrorDetail::REASON_TOO_STALE);
  EXPECT_GT(too_stale.staleness_us(), 200'000u);
  EXPECT_EQ(client->Get("k", ReadOptions::AtLeast(old_token))->kv().value(), "old");
  EXPECT_EQ(client->Get("k", ReadOptions::Bounded(Seconds(600)))->kv().value(), "old");

  const auto anywhere = cluster_.NewClient(Seconds(20));
  for (int i = 0; i < 6; ++i) {
    EXPECT_EQ(anywhere->Get("k", ReadOptions::Bounded(Milliseconds(200)))->kv().value(), "new");
  }
  cluster_.Heal();
  EXPECT_EQ(cluster_.NewClientOf(follower_, Seconds(20))->Get("k", ReadOptions::AtLeast(token))->kv().value(), "new");
}

TEST_F(ReadModesTest, ABoundThatNoFollowerMeetsIsLeftToTheLeader) {
  Put("v");
  ReadOptions read = ReadOptions::Bounded(std::chrono::microseconds(1));
  const auto client = cluster_.NewClient();
  for (int i = 0; i < 6; ++i) EXPECT_EQ(client->Get("k", read)->header().node(), leader_);
  read.or_linearizable = true;
  const auto get = cluster_.NewClientOf(follower_)->Get("k", read);
  ASSERT_TRUE(get.ok()) << get.status();
  EXPECT_EQ(get->read(), v1::READ_MODE_LINEARIZABLE);
}

TEST_F(ReadModesTest, TokensThatThisClusterHasNotGivenAreRefused) {
  const rpc::ReadToken own = rpc::ReadToken::Decode(Put("v")).value();
  for (const uint32_t node : {leader_, follower_}) {
    for (const rpc::ReadToken token : {rpc::ReadToken{own.cluster ^ 1, 1}, rpc::ReadToken{own.cluster, UINT64_MAX}}) {
      for (const v1::ReadMode mode : {v1::READ_MODE_AT_LEAST, v1::READ_MODE_LINEARIZABLE}) {
        ReadOptions read = ReadOptions::AtLeast(token.Encode());
        read.mode = mode;
        ReadEachWay(*cluster_.NewClientOf(node), read, [](const auto& refused) {
          EXPECT_EQ(rpc::ErrorDetailOf(refused.status()).reason(), v1::ErrorDetail::REASON_FOREIGN_TOKEN)
              << refused.status();
        });
      }
    }
  }
}

TEST_F(ReadModesTest, AClientWithAConsistencyReadsItsOwnWritesAtEveryNode) {
  const auto client = NewClient([](ClientOptions& options) {
    options.read = v1::READ_MODE_STALE;
    options.hedge_after = Duration::zero();
  });
  std::set<uint32_t> nodes;
  for (int i = 0; i < 30; ++i) {
    ASSERT_TRUE(client->Put(StrCat(i), "v").ok());
    const auto get = client->Get(StrCat(i));
    ASSERT_TRUE(get.ok() && get->found()) << i << ' ' << get.status();
    nodes.insert(get->header().node());
  }
  EXPECT_EQ(nodes.size(), 3u);
  RangeReader reader(*client, FromText<v1::RangeRequest>("read: READ_MODE_STALE page_bytes: 200 packed: true"));
  int keys = 0;
  while (const std::optional<v1::RangeResponse> page = reader.Next().value()) keys += PageKeys(*page).size();
  EXPECT_EQ(keys, 30);
}

TEST_F(ReadModesTest, ReadsGoWhereTheClientPrefers) {
  Put("v");
  const auto nodes_of = [](Client& client, v1::ReadMode mode) {
    std::set<uint32_t> nodes;
    for (int i = 0; i < 6; ++i) nodes.insert(client.Get("k", mode)->header().node());
    return nodes;
  };
  const auto spread = NewClient([](ClientOptions& options) { options.prefer = Prefer::kSpread; });
  EXPECT_EQ(nodes_of(*spread, v1::READ_MODE_LINEARIZABLE).size(), 3u);
  const auto at_leader = NewClient([](ClientOptions& options) { options.prefer = Prefer::kLeader; });
  EXPECT_TRUE(WaitFor([&] { return nodes_of(*at_leader, v1::READ_MODE_STALE) == std::set{leader_}; }));

  // What is sent to all nodes but one is held up.
  std::vector<check::TcpProxy> ways(3);
  const auto nearest = NewClient([&](ClientOptions& options) {
    options.prefer = Prefer::kNearest;
    for (uint32_t i = 0; i < 3; ++i) {
      std::string& endpoint = options.endpoints[i];
      ways[i].LeadTo(static_cast<uint16_t>(std::stoi(endpoint.substr(endpoint.find(':') + 1))));
      ways[i].HoldFrom(i + 1 == follower_ ? 0 : 1);
      endpoint = StrCat("127.0.0.1:", ways[i].port());
    }
  });
  EXPECT_TRUE(WaitFor([&] { return nodes_of(*nearest, v1::READ_MODE_LINEARIZABLE) == std::set{follower_}; }));
  for (check::TcpProxy& way : ways) way.HoldFrom(0);
  cluster_.Kill(follower_);
  EXPECT_FALSE(nodes_of(*nearest, v1::READ_MODE_STALE).contains(follower_));
}

TEST_F(ReadModesTest, EachKeepsItsPromiseThroughPausesCutsTransfersAndDeaths) {
  Load load(cluster_, 6, Load::Reads::kInAllModes);
  const auto go_on = [&] {
    const uint64_t before = load.answered();
    EXPECT_TRUE(WaitFor([&] { return load.answered() > before + 200; }, Seconds(60)));
  };
  go_on();
  cluster_.Signal(leader_, SIGSTOP);
  cluster_.AwaitLeader(leader_);
  go_on();
  cluster_.Signal(leader_, SIGCONT);
  go_on();
  cluster_.NewClient()->TransferLeadership(0).IgnoreError();
  go_on();
  // The cluster then depends on the node that lags.
  const uint32_t leader = cluster_.AwaitLeader();
  cluster_.Isolate(leader % 3 + 1);
  go_on();
  cluster_.Kill(leader);
  cluster_.Heal();
  go_on();
  load.Stop();
  const check::Verdict verdict = check::CheckHistory(load.history());
  EXPECT_TRUE(verdict.ok) << verdict.problem;
}

TEST(ReadModesAndClocksTest, EachKeepsItsPromiseWhileWallClocksJump) {
  ProcessCluster cluster(3, {.has_proxies = true, .has_wrong_clocks = true});
  Load load(cluster, 6, Load::Reads::kInAllModes);
  const auto go_on = [&] {
    const uint64_t before = load.answered();
    EXPECT_TRUE(WaitFor([&] { return load.answered() > before + 200; }, Seconds(60)));
  };
  go_on();
  // By its wall clock, the lease of this node has an hour to go, and all that it knows is from the future.
  const uint32_t former = cluster.AwaitLeader();
  cluster.Isolate(former);
  cluster.SetWallClock(former, std::chrono::hours(-1));
  const uint32_t leader = cluster.AwaitLeader(former);
  cluster.SetWallClock(leader, std::chrono::hours(24 * 365));
  go_on();
  const auto client = cluster.NewClientOf(former, Seconds(1));
  EXPECT_FALSE(client->Get("k").ok());
  EXPECT_FALSE(client->Get("k", ReadOptions::Bounded(Milliseconds(200))).ok());
  cluster.Heal();
  cluster.SetWallClock(leader, std::chrono::hours(-24 * 365));
  go_on();
  load.Stop();
  const check::Verdict verdict = check::CheckHistory(load.history());
  EXPECT_TRUE(verdict.ok) << verdict.problem;
}

}  // namespace
}  // namespace decree::process
