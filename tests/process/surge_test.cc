// Overload ends when its cause ends, and meanwhile the cluster does as much as it can, for those who still wait.
//
// A surge lasts for 6 seconds here, or for as many as SURGE_SECONDS says in the environment.

#include <signal.h>
#include <sys/resource.h>

#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <deque>
#include <functional>
#include <future>
#include <iostream>
#include <thread>

#include <grpcpp/create_channel.h>
#include <gtest/gtest.h>

#include "decree/v1/kv.grpc.pb.h"
#include "tests/process/support/crowd.h"
#include "tests/process/support/open_load.h"
#include "tests/process/support/raw_pipeline.h"
#include "tests/support/timing_target.h"

namespace decree::process {
namespace {

// The disks are what holds, at about 350 writes a second, so that load and refusals find a processor, and the machine's
// own delays count for little.
class SurgeTest : public testing::Test {
 protected:
  static constexpr Duration kSync = Milliseconds(40);

  explicit SurgeTest(const std::vector<std::string>& options = {"--batch-max", "8KiB"})
      : cluster_(3, {.init = {}, .serve = options, .has_slow_disks = true}), leader_(cluster_.AwaitLeader()) {
    DelaySyncs(kSync);
    ballot_round_ = cluster_.StatusOf(leader_).ballot_round();
  }

  void DelaySyncs(Duration delay) {
    for (uint32_t node = 1; node <= cluster_.size(); ++node) cluster_.DelaySyncs(node, delay);
  }
  uint32_t Follower() const { return leader_ % 3 + 1; }
  std::vector<std::string> AllEndpoints() const {
    return {cluster_.Endpoint(1), cluster_.Endpoint(2), cluster_.Endpoint(3)};
  }
  v1::WriteCounts Counts() const { return cluster_.StatusOf(leader_).writes(); }

  // Writes a second that are carried out while enough are waiting.
  double MeasurePeak() {
    constexpr uint64_t kWrites = 500;
    RawPipeline pipeline(cluster_.Endpoint(leader_));
    for (uint64_t id = 1; id <= kWrites; ++id) pipeline.AddPut(id, "peak/12345", "");
    const auto start = std::chrono::steady_clock::now();
    EXPECT_TRUE(pipeline.Send());
    EXPECT_EQ(pipeline.Read(kWrites).size(), kWrites);
    return kWrites / SecondsSince(start);
  }

  static Duration SurgeLength() {
    const char* const seconds = std::getenv("SURGE_SECONDS");
    return Seconds(seconds == nullptr ? 6 : std::atoi(seconds));
  }

  // `trouble` begins in the midst of the surge, and leaves the cluster this part of its capacity for the rest of it.
  void Surge(
      OpenLoad& load, const std::function<void()>& trouble = [] {}, double part_left = 1) {
    const double peak = MeasurePeak();
    load.SetRate(0.7 * peak);
    load.Goodput(Seconds(1));
    load.SetRate(3 * peak);
    const double first = load.Goodput(SurgeLength() / 2) / peak;
    trouble();
    const double second = load.Goodput(SurgeLength() / 2) / peak;
    EXPECT_GE(first, 0.8);
    EXPECT_GE(second, 0.8 * part_left);
    EXPECT_TRUE(TellsProblem(cluster_, leader_, "writes arrive faster than") ||
                TellsProblem(cluster_, Follower(), "writes arrive faster than"));

    DelaySyncs(kSync);
    load.SetRate(0.7 * peak);
    const auto end = std::chrono::steady_clock::now();
    const auto is_as_before = [&] {
      return load.Goodput(Seconds(1)) >= 0.95 * 0.7 * peak && static_cast<double>(Counts().waiting()) < peak / 10;
    };
    EXPECT_TRUE(WaitFor(is_as_before, Seconds(10)));
    const v1::WriteCounts counts = Counts();
    std::cout << "peak " << peak << "/s; of that in the surge " << first << ", then " << second << "; as before after "
              << SecondsSince(end) << " s; " << counts.ShortDebugString() << "\n";
    EXPECT_LT(counts.late(), counts.proposed() / 100);
    EXPECT_EQ(cluster_.StatusOf(leader_).ballot_round(), ballot_round_) << cluster_.Log(leader_);
    load.StopAndCheck();
  }

  ProcessCluster cluster_;
  uint32_t leader_;
  uint64_t ballot_round_ = 0;
};

TEST_F(SurgeTest, OfCallsWhileTheDisksGetSlower) {
  OpenLoad load(cluster_, leader_);
  Surge(
      load, [this] { DelaySyncs(2 * kSync); }, 0.5);
  EXPECT_GT(Counts().shed(), 0u);
}

TEST_F(SurgeTest, OfCallsAtAFollower) {
  OpenLoad load(cluster_, Follower());
  Surge(load);
  EXPECT_GT(Counts().shed(), 0u);
}

TEST_F(SurgeTest, OfCallsWhileThousandsReconnect) {
  constexpr size_t kConnections = 2000;
  rlimit files{};
  ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &files), 0);
  if (files.rlim_max < 4 * kConnections) GTEST_SKIP() << "too few files may be open";
  files.rlim_cur = files.rlim_max;
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &files), 0);
  ASSERT_TRUE(cluster_.NewClient()->Put("crowd", "its value").ok());
  Crowd crowd(kConnections, cluster_.Endpoint(leader_), "crowd", "its value");
  ASSERT_EQ(crowd.Reconnect(Seconds(20)), kConnections);
  const auto reconnect = [&] {
    const auto start = std::chrono::steady_clock::now();
    EXPECT_EQ(crowd.Reconnect(Seconds(20)), kConnections);
    std::cout << "all are back after " << SecondsSince(start) << " s\n";
  };
  std::future<void> reconnecting;
  OpenLoad load(cluster_, leader_);
  // For the five seconds or so that they take, which is all the rest of a short surge, they cost the loop up to half.
  Surge(
      load, [&] { reconnecting = std::async(std::launch::async, reconnect); }, SurgeLength() < Seconds(30) ? 0.5 : 1);
}

TEST_F(SurgeTest, OfTheLibraryWhileAFollowerStops) {
  OpenLoad load(cluster_, AllEndpoints());
  Surge(load, [this] { cluster_.Signal(Follower() % 3 + 1, SIGSTOP); });
  EXPECT_EQ(Counts().shed(), 0u) << "sessions keep their order";
}

TEST_F(SurgeTest, OfTheLibraryAtAFollower) {
  OpenLoad load(cluster_, {cluster_.Endpoint(Follower())});
  Surge(load);
}

TEST_F(SurgeTest, OfTheLibraryWhileTheLeaderDies) {
  OpenLoad load(cluster_, AllEndpoints());
  Surge(load, [this] {
    cluster_.Kill(leader_);
    leader_ = cluster_.AwaitLeader(leader_);
    ballot_round_ = cluster_.StatusOf(leader_).ballot_round();
  });
}

// Each write waits for twice as long as an attempt is usually given.
TEST_F(SurgeTest, OfAClientThatKeepsALongLineCostsItFewRetries) {
  constexpr size_t kInFlight = 400;
  const auto client =
      Client::Create({.endpoints = AllEndpoints(), .timeout = Seconds(30), .attempt_timeout = Milliseconds(500)})
          .value();
  std::deque<Future<v1::PutResponse>> puts;
  v1::PutRequest put;
  put.set_key("k");
  while (puts.size() < kInFlight) puts.push_back(client->Async(put));
  const auto expired_in_rounds = [&](size_t rounds) {
    const uint64_t before = Counts().expired();
    for (size_t i = 0; i < rounds * kInFlight; ++i) {
      EXPECT_EQ(puts.front().Get().status().message(), "");
      puts.pop_front();
      puts.push_back(client->Async(put));
    }
    return Counts().expired() - before;
  };
  EXPECT_GT(expired_in_rounds(3), 0u) << "the client has yet to learn how long the line is";
  EXPECT_LT(expired_in_rounds(2), kInFlight / 4);
}

// A stream is paused after 75 requests, and all others wait on the way.
class PausedStreamTest : public SurgeTest {
 protected:
  PausedStreamTest() : SurgeTest({"--batch-max", "8KiB", "--requests-max", "100"}) {}
};

TEST_F(PausedStreamTest, DeadlinesRunWhileRequestsWaitToBeRead) {
  OpenLoad load(cluster_, {cluster_.Endpoint(leader_)});
  Surge(load);
}

// ---- Waiting in line ----

class LineTest : public SurgeTest {
 protected:
  LineTest() { DelaySyncs(kSync / 2); }

  // Of one client's puts, one after the other, in milliseconds.
  double P99At(uint32_t node) {
    const auto client = cluster_.NewClientOf(node);
    EXPECT_TRUE(client->Put("small", "opens the session").ok());
    std::vector<double> times;
    while (times.size() < 100) {
      const auto start = std::chrono::steady_clock::now();
      EXPECT_TRUE(client->Put("small", "v").ok());
      times.push_back(1000 * SecondsSince(start));
    }
    std::ranges::sort(times);
    return times[98];
  }
  static void SendPuts(RawPipeline& pipeline, uint64_t count) {
    for (uint64_t id = 1; id <= count; ++id) {
      pipeline.AddPut(id, "many", "v");
      pipeline.Last().set_time_left_us(60'000'000);
    }
    EXPECT_TRUE(pipeline.Send());
  }
};

TEST_F(LineTest, AClientWithThousandsOfWritesHoldsUpNoneWithOne) {
  constexpr double kQueueDelayMs = 50;
  for (const uint32_t node : {leader_, Follower()}) {
    const double idle = P99At(node);
    RawPipeline pipeline(cluster_.Endpoint(node));
    SendPuts(pipeline, 15'000);
    const double beside = P99At(node);
    check::ReportTiming("p99 of a put beside 15,000 of another client", beside / 1000,
                        (3 * idle + kQueueDelayMs) / 1000);
    EXPECT_GT(cluster_.StatusOf(node).writes().waiting(), 5000u);
    pipeline.Cancel();
  }
}

TEST_F(LineTest, TheWritesOfAClientThatHasGoneAreDropped) {
  constexpr uint64_t kWrites = 5000;
  {
    RawPipeline pipeline(cluster_.Endpoint(leader_));
    SendPuts(pipeline, kWrites);
    pipeline.Read(1);
  }
  ASSERT_TRUE(WaitFor([this] { return Counts().abandoned() > 0 && Counts().waiting() == 0; }));
  EXPECT_LT(Counts().proposed(), kWrites / 4);
}

TEST_F(LineTest, LargeWritesAreRefusedUnreadUnlessTheyComeOneAtATime) {
  const auto connect = [this] {
    grpc::ChannelArguments own;
    own.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
    return v1::KV::NewStub(
        grpc::CreateCustomChannel(cluster_.Endpoint(leader_), grpc::InsecureChannelCredentials(), own));
  };
  v1::PutRequest put;
  put.set_key("large");
  put.set_value(std::string(32 << 10, 'v'));
  const auto is_refused_unread = [&put](v1::KV::Stub& stub) {
    grpc::ClientContext context;
    context.set_deadline(std::chrono::system_clock::now() + Milliseconds(500));
    v1::PutResponse response;
    return stub.Put(&context, put, &response).error_message().find("was rejected unread") != std::string::npos;
  };

  const auto flooded = connect();
  std::atomic<int> unread{0};
  std::vector<std::jthread> flood;
  while (flood.size() < 64) {
    flood.emplace_back([&](const std::stop_token& stop) {
      for (; !stop.stop_requested(); std::this_thread::sleep_for(Milliseconds(100)))
        unread += is_refused_unread(*flooded);
    });
  }
  ASSERT_TRUE(WaitFor([&] { return unread > 0; }));
  const auto modest = connect();
  // Without any call, the node would forget that this connection sends large requests.
  grpc::ClientContext idle;
  const auto pipeline = modest->Pipeline(&idle);
  for (int i = 0; i < 10; ++i) {
    EXPECT_FALSE(is_refused_unread(*modest));
    // The node may learn a little later than the client that a call is over.
    std::this_thread::sleep_for(Milliseconds(100));
  }
}

// ---- The client library ----

TEST(ReturnTest, AClientFindsANodeAgainSoonAfterItIsBack) {
  ProcessCluster cluster(3);
  const uint32_t node = cluster.AwaitLeader() % 3 + 1;
  const auto client = cluster.NewClientOf(node, Milliseconds(100));
  const auto is_answered = [&] { return client->NodeStatus(0).ok(); };
  ASSERT_TRUE(WaitFor(is_answered));
  cluster.Kill(node);
  // Long enough for gRPC's pauses to have grown.
  ASSERT_FALSE(WaitFor(is_answered, Seconds(3)));
  cluster.Start(node);
  ASSERT_TRUE(WaitFor([&] { return cluster.NewClientOf(node)->NodeStatus(0).ok(); }));
  const auto start = std::chrono::steady_clock::now();
  EXPECT_TRUE(WaitFor(is_answered));
  check::ReportTiming("reconnecting to a restarted node", SecondsSince(start), 1);
}

}  // namespace
}  // namespace decree::process
