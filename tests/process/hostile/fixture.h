#pragma once
// A cluster, a client that behaves well, and what must hold whatever others do to the nodes meanwhile.

#include <sys/resource.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <iostream>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "tests/process/support/process_cluster.h"
#include "tests/process/support/raw_pipeline.h"

namespace decree::process {

// The `--memory` of these nodes. It excludes the caches, of which these tests use next to nothing.
inline constexpr uint64_t kMemoryMax = 512 * kMiB;
inline constexpr uint64_t kCachesMax = 92 * kMiB;
inline constexpr char kLarge[] = "large";
inline constexpr int kNiceness = 10;
// Beyond this a leader may be taken for dead, whatever its clients do.
inline constexpr Duration kStallMax = Milliseconds(200);

// How long a thread of this machine's usual priority has to wait for a processor.
class StallWatch {
 public:
  StallWatch() : thread_([this] { Watch(); }) {}
  ~StallWatch() {
    ends_ = true;
    thread_.join();
  }
  Duration Longest() const { return Duration(longest_); }

 private:
  static constexpr auto kNap = std::chrono::milliseconds(5);

  void Watch() {
    auto before = std::chrono::steady_clock::now();
    while (!ends_) {
      std::this_thread::sleep_for(kNap);
      const auto now = std::chrono::steady_clock::now();
      longest_ = std::max<int64_t>(longest_, (now - before - kNap).count());
      before = now;
    }
  }

  std::atomic<bool> ends_{false};
  std::atomic<int64_t> longest_{0};
  std::thread thread_;
};

class HostileTest : public testing::Test {
 protected:
  explicit HostileTest(const std::vector<std::string>& options = {"--memory=512MiB"})
      : stalls_(std::make_unique<StallWatch>()),
        cluster_(3, {.init = {}, .serve = options}),
        leader_(cluster_.AwaitLeader()),
        ballot_(BallotOf(leader_)) {
    // Its clients have machines of their own elsewhere.
    setpriority(PRIO_PROCESS, 0, kNiceness);
    other_ = cluster_.NewClient(Seconds(30));
    const auto put = other_->Put(kLarge, std::string(kMiB, 'x'));
    EXPECT_TRUE(put.ok()) << put.status();
  }
  void TearDown() override {
    for (uint32_t node = 1; node <= cluster_.size(); ++node) {
      const uint64_t peak = cluster_.PeakBytes(node);
      std::cout << "n" << node << (node == leader_ ? ", the leader," : "") << " has held " << peak / kMiB << " MiB\n";
      EXPECT_LT(peak, memory_max_);
    }
    const Duration stall = stalls_->Longest();
    if (!must_keep_leadership_) {
      std::cout << "the leadership was " << (BallotOf(leader_) == ballot_ ? "kept" : "lost") << "\n";
    } else if (stall > kStallMax) {
      std::cout << "this machine had no processor for " << ToMilliseconds(stall)
                << " ms: nothing is said of the leader\n";
    } else {
      EXPECT_EQ(BallotOf(leader_), ballot_) << "it has lost its leadership:\n" << cluster_.Log(leader_);
    }
  }

  uint32_t Follower() const { return leader_ % 3 + 1; }
  std::pair<uint64_t, uint32_t> BallotOf(uint32_t node) const {
    const v1::NodeStatusResponse status = cluster_.StatusOf(node);
    return {status.ballot_round(), status.ballot_node()};
  }
  // Until answers that nobody takes hold all that large ones of one client may, 24 MiB; some of it was there before.
  void AwaitFullRoom(uint32_t node, uint64_t resident_before) {
    ASSERT_TRUE(WaitFor([&] { return cluster_.ResidentBytes(node) > resident_before + 16 * kMiB; }));
    std::this_thread::sleep_for(std::chrono::milliseconds(500));
  }
  // Small requests of another client are answered: long before those are cut off who take nothing for ten seconds.
  void ExpectOthersServed() {
    for (int i = 0; i < 20; ++i) {
      const auto start = std::chrono::steady_clock::now();
      const auto put = other_->Put("small", "v");
      ASSERT_TRUE(put.ok()) << put.status();
      const auto get = other_->Get("small");
      ASSERT_TRUE(get.ok()) << get.status();
      EXPECT_LT(std::chrono::steady_clock::now() - start, std::chrono::seconds(8));
    }
  }

  const std::unique_ptr<StallWatch> stalls_;
  ProcessCluster cluster_;
  uint64_t memory_max_ = kMemoryMax;
  bool must_keep_leadership_ = true;
  const uint32_t leader_;
  const std::pair<uint64_t, uint32_t> ballot_;
  std::unique_ptr<Client> other_;
};

}  // namespace decree::process
