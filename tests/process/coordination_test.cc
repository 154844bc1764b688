// Watches, leases and locks through the client library.

#include <gtest/gtest.h>

#include <future>

#include "decree/lock.h"
#include "decree/mirror.h"
#include "tests/process/support/process_cluster.h"

namespace decree::process {
namespace {

class CoordinationTest : public testing::Test {
 protected:
  uint64_t Put(const std::string& key) { return client_->Put(key, "v").value().header().revision(); }
  std::unique_ptr<Lease> Grant() { return Lease::Grant(*client_, std::chrono::minutes(5)).value(); }

  ProcessCluster cluster_{3};
  const uint32_t leader_ = cluster_.AwaitLeaderOfAll();
  const std::unique_ptr<Client> client_ = cluster_.NewClient(Seconds(60));
};

TEST_F(CoordinationTest, AWatcherMissesNothingWhileEachNodeIsKilled) {
  const auto watcher = Watcher::OfPrefix(*client_, "w/").value();
  std::vector<uint64_t> written;
  std::vector<uint64_t> seen;
  for (uint32_t node = 1; node <= 3; ++node) {
    written.push_back(Put("w/a"));
    cluster_.Kill(node);
    Put("other");
    written.push_back(Put("w/b"));
    while (seen.size() < written.size()) {
      const auto events = watcher->Next().value();
      for (const v1::WatchEvent& event : events) seen.push_back(event.kv().mod_revision());
    }
    cluster_.Start(node);
  }
  EXPECT_EQ(seen, written);
}

TEST_F(CoordinationTest, AMirrorReloadsAfterACompaction) {
  const uint32_t follower = leader_ % 3 + 1;
  const auto reader = cluster_.NewClientOf(follower, Seconds(60));
  Put("m/old");
  const auto mirror = Mirror::Create(*reader, "m/").value();
  EXPECT_TRUE(mirror->Get("m/old"));
  cluster_.Kill(follower);
  ASSERT_TRUE(client_->Delete("m/old").ok());
  const uint64_t last = Put("m/new");
  ASSERT_TRUE(client_->Compact(Put("other")).ok());
  cluster_.Start(follower);
  ASSERT_TRUE(mirror->WaitFor(last, std::chrono::minutes(1)));
  EXPECT_EQ(mirror->Snapshot().size(), 1U);
  EXPECT_TRUE(mirror->Get("m/new"));
}

TEST_F(CoordinationTest, ALeaseIsLostWithoutACluster) {
  const auto lease = Lease::Grant(*client_, std::chrono::seconds(3)).value();
  cluster_.KillAll();
  ASSERT_TRUE(WaitFor([&] { return lease->lost().stop_requested(); }));
  EXPECT_FALSE(lease->status().ok());
}

TEST_F(CoordinationTest, ALockPassesOnAcrossAFailoverAndFencesItsOldHolder) {
  const auto first = Grant();
  const auto second = Grant();
  const auto held = Lock::Acquire(*first, "l", "first").value();
  EXPECT_EQ(Lock::TryAcquire(*second, "l").value(), nullptr);
  EXPECT_TRUE(absl::IsFailedPrecondition(Lock::TryAcquire(*first, "l").status()));
  auto waiter = std::async(std::launch::async, [&] { return Lock::Acquire(*second, "l", "second").value(); });
  cluster_.Kill(leader_);
  LockObserver observer(*client_, "l");
  EXPECT_EQ(observer.Next().value().value_or(v1::KeyValue()).value(), "first");
  EXPECT_TRUE(first->Revoke().ok());
  const auto next = waiter.get();
  EXPECT_GT(next->token(), held->token());
  EXPECT_FALSE(held->Proclaim("late").ok());
  EXPECT_TRUE(next->Proclaim("proclaimed").ok());
  EXPECT_TRUE(WaitFor([&] { return observer.Next().value().value_or(v1::KeyValue()).value() == "proclaimed"; }));
}

}  // namespace
}  // namespace decree::process
