// Replicas whose states differ, though their logs are the same, are noticed by all.

#include <signal.h>

#include <cstdio>
#include <filesystem>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <leveldb/db.h>

#include "kv/keys/key_codec.h"
#include "tests/process/support/process_cluster.h"

namespace decree::process {
namespace {

// The body of the response.
std::string HttpGet(const ProcessCluster& cluster, uint32_t node, const char* path) {
  FILE* const curl =
      popen(StrCat("curl --silent --noproxy '*' --max-time 60 http://", cluster.Endpoint(node), path).c_str(), "r");
  std::string body(4096, '\0');
  body.resize(std::fread(body.data(), 1, body.size(), curl));
  pclose(curl);
  return body;
}

using testing::HasSubstr;

// Changes what the store says that it has come to. A damage that checksums do not notice would have the same effect.
void FalsifyState(const std::string& store) {
  leveldb::DB* opened = nullptr;
  ASSERT_TRUE(leveldb::DB::Open({}, store, &opened).ok());
  const std::unique_ptr<leveldb::DB> db(opened);
  const std::string key = kv::MetaKey(kv::Meta::kState);
  std::string state;
  ASSERT_TRUE(db->Get({}, key, &state).ok());
  char& digest = state.at(state.size() - 3 * sizeof(uint64_t));  // the time of the last write and a revision follow it
  digest = static_cast<char>(digest ^ 1);
  ASSERT_TRUE(db->Put({}, key, state).ok());
  db->CompactRange(nullptr, nullptr);  // into a table, because a node discards LevelDB's log
}

TEST(StateTest, AReplicaThatDiffersServesNothingUntilItIsPutRight) {
  // As little log as there may be.
  ProcessCluster cluster(3, {.serve = {"--segment-size=16MiB", "--tail-size=1MiB", "--log-keep-max=1MiB"}});
  cluster.AwaitLeader();
  const auto client = cluster.NewClient(Seconds(20));
  // So much that LevelDB writes tables; what is in its buffer is gone when a node ends.
  for (int i = 0; i < 40; ++i) {
    ASSERT_TRUE(client->Put("k", std::string(1 << 20, 'v')).ok());
    // A node that fell behind the short log would need a snapshot, and could then not decide whose state is wrong.
    ASSERT_TRUE(cluster.AwaitAgreement());
  }
  const std::string store = cluster.DataDirectory(3) + "/store";
  const auto restart = [&](const auto& change) {
    cluster.Signal(3, SIGTERM);
    ASSERT_EQ(cluster.Wait(3), 0);
    change();
    cluster.Start(3);
  };

  restart([&] { FalsifyState(store); });
  for (uint32_t node = 1; node <= 3; ++node) {
    EXPECT_TRUE(WaitFor([&] { return TellsProblem(cluster, node, "the state of n3 differs from the majority's"); }))
        << "n" << node;
    EXPECT_THAT(cluster.Log(node), HasSubstr("ALARM: the state of n3 differs"));
  }
  const auto stale = cluster.NewClientOf(3, Seconds(1))->Get("k", v1::READ_MODE_STALE);
  EXPECT_THAT(stale.status().message(), HasSubstr("cannot serve requests: "));
  EXPECT_TRUE(client->Put("k", "w").ok()) << "the others go on";
  EXPECT_TRUE(WaitFor([&] { return HttpGet(cluster, 3, "/readyz").starts_with("not_serving: "); }))
      << HttpGet(cluster, 3, "/readyz");
  EXPECT_EQ(HttpGet(cluster, 3, "/livez"), "ok\n");
  EXPECT_TRUE(WaitFor([&] { return HttpGet(cluster, 1, "/health").starts_with(R"({"code":"alarm")"); }));

  restart([&] { cluster.Rebuild(3); });
  ASSERT_TRUE(cluster.AwaitAgreement());
  EXPECT_THAT(cluster.Log(3), HasSubstr("n3 installed a snapshot"));
  // Only an operator can tell that all is well again.
  EXPECT_EQ(cluster.StatusOf(1).alarms_size(), 1);
  const auto cleared = client->ClearAlarms();
  ASSERT_TRUE(cleared.ok()) << cleared.status();
  ASSERT_EQ(cleared->alarms_size(), 1);
  EXPECT_EQ(cleared->alarms(0).kind(), "wrong-state");
  EXPECT_EQ(cleared->alarms(0).node(), 3u);
  for (uint32_t node = 1; node <= 3; ++node) {
    EXPECT_TRUE(WaitFor([&] { return ProblemsIn(cluster.StatusOf(node)).empty(); })) << "n" << node;
  }
}

}  // namespace
}  // namespace decree::process
