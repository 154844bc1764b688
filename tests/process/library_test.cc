// The client library as an application uses it, with its default options.

#include <signal.h>

#include <algorithm>
#include <iostream>
#include <set>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "decree/client.h"
#include "tests/process/support/process_cluster.h"
#include "tests/support/timing_target.h"

namespace decree::process {
namespace {

class LibraryTest : public testing::Test {
 protected:
  explicit LibraryTest(ProcessCluster::Arguments arguments = {})
      : cluster_(3, std::move(arguments)),
        leader_(cluster_.AwaitLeaderOfAll()),
        client_(cluster_.NewClient(Seconds(20))) {}

  ProcessCluster cluster_;
  const uint32_t leader_;
  const uint32_t follower_ = leader_ % 3 + 1;
  const uint32_t other_ = follower_ % 3 + 1;
  const std::unique_ptr<Client> client_;
};

TEST_F(LibraryTest, EveryOperationTakesPlainArguments) {
  Client& client = *client_;
  EXPECT_TRUE(client.CompareAndSwap("k", std::nullopt, "a").value().swapped());
  EXPECT_FALSE(client.CompareAndSwap("k", "", "b").value().swapped());
  EXPECT_TRUE(client.CompareAndSwap("k", "a", "b").value().swapped());
  EXPECT_EQ(client.Exchange("k", "c").value().previous().value(), "b");
  EXPECT_FALSE(client.PutIfAbsent("k", "d").value().created());
  EXPECT_EQ(client.Append("k", "de").value().new_length(), 3u);
  EXPECT_EQ(client.History("k").value().changes_size(), 4);
  EXPECT_FALSE(client.CompareAndDelete("k", "c").value().deleted());
  EXPECT_TRUE(client.CompareAndDelete("k", "cde").value().deleted());
  EXPECT_EQ(client.Add("n/1", 5).value().new_number(), 5);
  EXPECT_EQ(client.Max("n/1", 7).value().new_number(), 7);
  EXPECT_EQ(client.Min("n/2", -1).value().new_number(), -1);
  ASSERT_TRUE(client.Put("o", "text").ok());
  const CallStatus refused = client.Add("o", 1).status();
  EXPECT_FALSE(refused.ok() || refused.is_transient() || refused.may_have_happened()) << refused;
  EXPECT_EQ(client.Count("n/").value(), 2u);
  EXPECT_EQ(client.DeletePrefix("n/").value().deleted(), 2u);
  EXPECT_EQ(client.Count("").value(), 1u);
}

TEST_F(LibraryTest, AListPagesByItselfAtOneRevisionAndSaysIfItEndsEarly) {
  const std::string value(400 << 10, 'v');
  for (char key = 'a'; key <= 'j'; ++key) ASSERT_TRUE(client_->Put(std::string("k") + key, value).ok());
  std::string seen;
  RangeReader all = client_->List("k");
  for (const KeyView key : all) {
    seen += key.value == value ? key.key.back() : '?';
    EXPECT_TRUE(client_->Delete("kj").ok());
  }
  EXPECT_TRUE(all.status().ok()) << all.status();
  EXPECT_EQ(seen, "abcdefghij");

  std::stop_source stop;
  RangeReader some = client_->ListRange("kb", "kh", {.stop = stop.get_token()});
  seen.clear();
  for (const KeyView key : some) {
    seen += key.key.back();
    stop.request_stop();
  }
  EXPECT_EQ(some.status().code(), absl::StatusCode::kCancelled);
  EXPECT_EQ(seen, "bc") << "the first page";
}

TEST_F(LibraryTest, StaleReadsSeeTheClientsOwnWritesAtEveryNode) {
  std::set<uint32_t> nodes;
  for (int i = 0; i < 100 || (nodes.size() < 3 && i < 10'000); ++i) {
    ASSERT_TRUE(client_->Put("k", StrCat(i)).ok());
    const auto get = client_->Get("k", ReadOptions::Stale());
    ASSERT_EQ(get.value().kv().value(), StrCat(i));
    nodes.insert(get->header().node());
  }
  EXPECT_EQ(nodes.size(), 3u);
}

TEST_F(LibraryTest, AStoppedNodeHoldsUpNoStaleRead) {
  ClientOptions options = client_->options();
  options.attempt_timeout = options.timeout = Seconds(600);
  const auto patient = Client::Create(options).value();
  for (int i = 0; i < 6; ++i) ASSERT_TRUE(patient->Get("k", ReadOptions::Any()).ok());
  cluster_.Signal(follower_, SIGSTOP);
  double longest = 0;
  for (int i = 0; i < 30; ++i) {
    const auto start = std::chrono::steady_clock::now();
    const auto get = patient->Get("k", ReadOptions::Any());
    longest = std::max(longest, SecondsSince(start));
    ASSERT_TRUE(get.ok()) << get.status();
  }
  std::cout << "the longest took " << 1000 * longest << " ms\n";
  EXPECT_LT(longest, 4) << "gRPC's pings would have found out after 5 to 10 s";
}

TEST_F(LibraryTest, AStoppedNodeHoldsUpNoCount) {
  ClientOptions options = client_->options();
  options.attempt_timeout = options.timeout = Seconds(600);
  options.read = ReadOptions::Any();
  const auto patient = Client::Create(options).value();
  for (int i = 0; i < 6; ++i) ASSERT_TRUE(patient->Count("").ok());
  cluster_.Signal(follower_, SIGSTOP);
  const auto start = std::chrono::steady_clock::now();
  for (int i = 0; i < 6; ++i) ASSERT_TRUE(patient->Count("").ok());
  std::cout << "they took " << 1000 * SecondsSince(start) << " ms\n";
  EXPECT_LT(SecondsSince(start), 4) << "gRPC's pings would have found out after 5 to 10 s";
}

class LibraryCutTest : public LibraryTest {
 protected:
  LibraryCutTest() : LibraryTest({.has_proxies = true}) {}
};

TEST_F(LibraryCutTest, WhereNobodyHasWhatWasSeenAStaleReadFailsAndAFreeOneDoesNot) {
  const uint64_t old_revision = client_->Put("k", "old").value().header().revision();
  ASSERT_TRUE(cluster_.AwaitAgreement());
  cluster_.Isolate(follower_);
  ASSERT_TRUE(client_->Put("k", "new").ok());
  for (int i = 0; i < 6; ++i) EXPECT_EQ(client_->Get("k", ReadOptions::Stale()).value().kv().value(), "new");
  cluster_.Kill(leader_);
  cluster_.Signal(other_, SIGSTOP);
  const auto start = std::chrono::steady_clock::now();
  const CallStatus behind = client_->Get("k", ReadOptions::Stale()).status();
  check::ReportTiming("failure of a stale read that no node can serve", SecondsSince(start), 10);
  EXPECT_EQ(behind.detail().newest_revision(), old_revision) << behind;
  EXPECT_EQ(client_->Get("k", ReadOptions::Any()).value().kv().value(), "old");
}

// Deadlines are about as short as a write takes, and the leader dies in between.
TEST_F(LibraryTest, ACounterWithShortDeadlinesLearnsWhatBecameOfEachWrite) {
  v1::AddRequest add;
  add.set_key("n");
  add.set_amount(1);
  int64_t added = client_->Add(add).value().new_number();
  std::vector<CallStatus> unknown;
  for (int i = 0; i < 1500; ++i) {
    if (i == 700) cluster_.Kill(leader_);
    const auto sum = client_->Add(add, {.timeout = std::chrono::microseconds(100 + i % 40 * 100)});
    added += sum.ok();
    if (sum.status().may_have_happened()) unknown.push_back(sum.status());
  }
  ASSERT_TRUE(client_->Add(add).ok());
  ++added;
  ASSERT_FALSE(unknown.empty());
  const int64_t acknowledged = added;
  for (const CallStatus& failure : unknown) {
    const auto outcome = client_->Settle(failure);
    ASSERT_TRUE(outcome.ok()) << outcome.status();
    added += outcome->state() == v1::OutcomeResponse::STATE_ANSWERED;
  }
  std::cout << unknown.size() << " were unknown, and " << added - acknowledged << " of them carried out\n";
  EXPECT_EQ(client_->Add(add).value().old_number(), added);
  const v1::ErrorDetail last = unknown.back().detail();
  EXPECT_EQ(client_->Outcome(last.session(), last.number(), false).value().state(),
            v1::OutcomeResponse::STATE_FORGOTTEN);
}

}  // namespace
}  // namespace decree::process
