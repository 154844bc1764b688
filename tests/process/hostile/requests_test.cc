// Clients that send what is strange, without end, or more than anybody can serve. Each node keeps to its memory, the
// leader goes on leading, and other clients are served.

#include <algorithm>
#include <atomic>
#include <chrono>
#include <functional>
#include <iostream>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include <gmock/gmock.h>
#include <grpcpp/create_channel.h>
#include <gtest/gtest.h>

#include "decree/v1/kv.grpc.pb.h"
#include "decree/v1/peer.grpc.pb.h"
#include "rpc/common/channel_arguments.h"
#include "rpc/peer/peer_hello.h"
#include "tests/process/hostile/fixture.h"
#include "tests/process/hostile/flood.h"
#include "tests/process/hostile/half_messages.h"
#include "tests/process/hostile/untaken_answers.h"
#include "tests/process/support/process_cluster.h"
#include "tests/process/support/raw_pipeline.h"

namespace decree::process {
namespace {

using std::chrono::steady_clock;

// What strangers say at the port for peers stands in the log and in the status, and is neither long nor often repeated.
TEST_F(HostileTest, GreetingsWithALongName) {
  const size_t logged_before = cluster_.Log(leader_).size();
  const auto stub =
      v1::Peer::NewStub(grpc::CreateChannel(cluster_.PeerAddress(leader_), grpc::InsecureChannelCredentials()));
  for (int i = 0; i < 200; ++i) {
    grpc::ClientContext context;
    const auto stream = stub->Exchange(&context);
    v1::PeerFrame frame;
    frame.mutable_hello()->set_protocol(rpc::kPeerProtocol);
    frame.mutable_hello()->set_cluster(StrCat(i, "\nF20261201 forged", std::string(60'000, 'x')));
    stream->Write(frame);
    const grpc::Status refused = stream->Finish();
    EXPECT_EQ(refused.error_code(), grpc::StatusCode::FAILED_PRECONDITION) << refused.error_message();
  }
  const v1::NodeStatusResponse status = cluster_.StatusOf(leader_);
  EXPECT_THAT(ProblemsIn(status), testing::Contains(testing::HasSubstr("forged")));
  EXPECT_LT(status.ByteSizeLong(), 16u << 10);
  const std::string logged = cluster_.Log(leader_).substr(logged_before);
  EXPECT_THAT(logged, testing::HasSubstr("?F20261201 forged"));
  EXPECT_THAT(logged, testing::Not(testing::HasSubstr("\nF20261201 forged")));
  EXPECT_LT(logged.size(), 64u << 10);
}

// Four bytes of a message are two requests.
TEST_F(HostileTest, MillionsOfEmptyRequests) {
  std::vector<std::unique_ptr<RawPipeline>> pipelines;
  for (int i = 0; i < 20; ++i) {
    pipelines.push_back(std::make_unique<RawPipeline>(cluster_.Endpoint(leader_)));
    for (int k = 0; k < 2'000'000; ++k) pipelines.back()->AddNothing();
    EXPECT_TRUE(pipelines.back()->Send());
  }
  // They are served as their answers are taken, and not before; some streams are cut off, for they hold too much.
  ExpectOthersServed();
  for (const auto& pipeline : pipelines) pipeline->Cancel();
}

// A packed message may be a thousand times as large when it is unpacked.
TEST_F(HostileTest, APackedMessageIsNotUnpacked) {
  const auto channel = grpc::CreateChannel(cluster_.Endpoint(leader_), grpc::InsecureChannelCredentials());
  v1::PutRequest put;
  put.set_key("bomb");
  put.set_value(std::string(300 * kMiB, '\0'));
  grpc::ClientContext context;
  context.set_compression_algorithm(GRPC_COMPRESS_GZIP);
  context.set_deadline(std::chrono::system_clock::now() + std::chrono::seconds(60));
  v1::PutResponse response;
  const grpc::Status status = v1::KV::NewStub(channel)->Put(&context, put, &response);
  EXPECT_EQ(status.error_code(), grpc::StatusCode::UNIMPLEMENTED) << status.error_message();
  EXPECT_LT(cluster_.PeakBytes(leader_), 128 * kMiB);
}

// A client that opens sessions and forgets them.
TEST_F(HostileTest, SessionsThatAreLeft) {
  constexpr size_t kSessions = 110'000;
  constexpr size_t kAtOnce = 500;
  const auto stub =
      v1::KV::NewStub(grpc::CreateChannel(cluster_.Endpoint(leader_), grpc::InsecureChannelCredentials()));
  std::atomic<size_t> begun{0};
  std::atomic<size_t> opened{0};
  std::atomic<size_t> ended{0};
  const std::function<void()> open = [&] {
    struct Call {
      grpc::ClientContext context;
      v1::OpenSessionRequest request;
      v1::OpenSessionResponse response;
    };
    if (begun++ >= kSessions) {
      ++ended;
      return;
    }
    const auto call = std::make_shared<Call>();
    stub->async()->OpenSession(&call->context, &call->request, &call->response, [&, call](const grpc::Status& status) {
      if (status.ok()) ++opened;
      open();
    });
  };
  for (size_t i = 0; i < kAtOnce; ++i) open();
  ASSERT_TRUE(WaitFor([&] { return ended == kAtOnce; }, Seconds(60)));
  EXPECT_EQ(opened, kSessions) << "its own sessions, which it does not use, are to go";
  const v1::NodeStatusResponse status = cluster_.StatusOf(leader_);
  EXPECT_EQ(status.sessions(), status.sessions_max());
  EXPECT_GT(status.sessions_ended_for_others(), 0u);
  EXPECT_THAT(ProblemsIn(status), testing::Contains(testing::HasSubstr("of them by clients at 127.0.0.1")));
  const auto put = cluster_.NewClient()->Put("first", "v");
  EXPECT_TRUE(put.ok()) << put.status();
  EXPECT_TRUE(cluster_.AwaitAgreement());
}

// ---- Floods ----

struct FloodCase {
  std::string name;
  FloodOf what;
  size_t connections = 8;
  bool is_at_peers_port = false;
};
void PrintTo(const FloodCase& flood, std::ostream* out) { *out << flood.name; }

// Abuse of HTTP/2 itself may cost the leadership and honest clients their connections.
class AbuseTest : public HostileTest {
 protected:
  AbuseTest() {
    // The target is twice the limit. One read of gRPC cannot be interrupted, so the peak varies.
    memory_max_ = 3 * kMemoryMax;
    must_keep_leadership_ = false;
  }

  // Writes for as long as `is_abused` says, and then checks that no acknowledged write is lost.
  void ExpectRecovery(const std::function<bool()>& is_abused) {
    uint64_t acknowledged = 0;
    while (is_abused()) {
      if (other_->Put("count", "v", {.timeout = Seconds(1)}).ok()) ++acknowledged;
    }
    const auto ended = steady_clock::now();
    ASSERT_TRUE(WaitFor([&] { return cluster_.NewClientOf(leader_, Seconds(1))->Put("after", "v").ok(); }));
    std::cout << acknowledged << " writes meanwhile; n" << leader_ << " served again after " << SecondsSince(ended)
              << " s\n";
    const auto count = other_->Get("count");
    ASSERT_TRUE(count.ok()) << count.status();
    EXPECT_GE(count->kv().version(), acknowledged);
  }
};

class FloodTest : public AbuseTest, public testing::WithParamInterface<FloodCase> {};

TEST_P(FloodTest, LosesNothingAndTheNodeRecovers) {
  constexpr double kSeconds = 4;
  const bool is_at_peers_port = GetParam().is_at_peers_port;
  const std::string address = is_at_peers_port ? cluster_.PeerAddress(leader_) : cluster_.Endpoint(leader_);
  const std::string method = is_at_peers_port ? "/decree.v1.Peer/Exchange" : "/decree.v1.KV/Put";
  const Flood flood(address, method, GetParam().what, GetParam().connections, kSeconds);
  ExpectRecovery([start = steady_clock::now()] { return SecondsSince(start) < kSeconds; });
}

// Each takes memory as it comes, before anybody may look at it.
TEST_F(HostileTest, MessagesThatDoNotEnd) {
  // No more calls together than there may be, or all would be reset.
  constexpr size_t kConnections = 20;
  constexpr size_t kCalls = 100;
  const HalfMessages half(
      cluster_.Endpoint(leader_), "/decree.v1.KV/Pipeline",
      {.connections = kConnections, .calls = kCalls, .message_bytes = 4'000'000, .bytes_sent_max = 200'000});
  ASSERT_TRUE(WaitFor([&] { return half.bytes_sent() > 40 * kMiB; }));
  std::this_thread::sleep_for(std::chrono::seconds(3));
  EXPECT_LT(cluster_.PeakBytes(leader_), 256 * kMiB);
}

// Each looks at what its keys held before they were overwritten: much work for a short request and a short answer.
TEST_F(HostileTest, RangesOfOneClientDelayThoseOfOthersLittle) {
  constexpr int kKeys = 150;
  constexpr int kChanges = 6;
  const auto key = [](int i) { return StrCat("key", 100 + i); };
  v1::RangeRequest past;
  past.set_first(key(0));
  for (int i = 0; i < kKeys; ++i) {
    const auto put = other_->Put(key(i), "v");
    ASSERT_TRUE(put.ok()) << put.status();
    past.set_revision(put->header().revision());
  }
  for (int i = 0; i < kKeys * kChanges; ++i) ASSERT_TRUE(other_->Put(key(i % kKeys), std::string(kMiB / 4, 'x')).ok());
  const auto wait_of = [&](const v1::RangeRequest& request) {
    const auto start = steady_clock::now();
    const auto range = other_->Range(request);
    EXPECT_TRUE(range.ok()) << range.status();
    EXPECT_GT(range->kvs_size(), 0);
    return steady_clock::now() - start;
  };
  const Duration alone = wait_of(past);
  const UntakenAnswers untaken(cluster_.Endpoint(leader_), "/decree.v1.KV/Range", 4, 250, past.SerializeAsString());
  std::this_thread::sleep_for(std::chrono::seconds(1));
  v1::RangeRequest present;
  present.set_first(kLarge);
  present.set_limit(1);
  std::vector<Duration> waits;
  for (int i = 0; i < 5; ++i) waits.push_back(wait_of(present));
  std::sort(waits.begin(), waits.end());
  std::cout << "other clients waited for " << ToMilliseconds(waits.front()) << " to " << ToMilliseconds(waits.back())
            << " ms, and one of the many takes " << ToMilliseconds(alone) << " ms\n";
  EXPECT_LT(waits[waits.size() / 2], 50 * alone) << "behind a thousand";
}

// While gRPC's quota is full, it cancels anybody's calls.
TEST_F(HostileTest, UnfinishedMessagesDoNotFailOtherCallsForLong) {
  const HalfMessages half(cluster_.Endpoint(leader_), "/decree.v1.KV/Pipeline",
                          {.connections = 600,
                           .calls = 1,
                           .message_bytes = 4'000'000,
                           .bytes_sent_max = 500'000,
                           .addresses = 4,
                           .comes_again = true});
  ASSERT_TRUE(WaitFor([&] { return half.bytes_sent() > 150 * kMiB; }));
  ExpectOthersServed();
  // Without retries, twenty new clients in a row are served.
  int served = 0;
  const auto start = steady_clock::now();
  EXPECT_TRUE(WaitFor([&] {
    const auto channel = rpc::MakeClientChannel(cluster_.Endpoint(leader_));
    grpc::ClientContext context;
    v1::PutRequest put;
    put.set_key("small");
    v1::PutResponse response;
    served = v1::KV::NewStub(channel)->Put(&context, put, &response).ok() ? served + 1 : 0;
    return served == 20;
  }));
  std::cout << "twenty in a row were served after " << SecondsSince(start) << " s\n";
}

class SmallFramesTest : public AbuseTest, public testing::WithParamInterface<bool> {};

// gRPC holds many times as much for each frame as it counts.
TEST_P(SmallFramesTest, LoseNothingAndTheNodeRecovers) {
  const bool is_at_peers_port = GetParam();
  std::optional<HalfMessages> half;
  half.emplace(is_at_peers_port ? cluster_.PeerAddress(leader_) : cluster_.Endpoint(leader_),
               is_at_peers_port ? "/decree.v1.Peer/Exchange" : "/decree.v1.KV/Pipeline",
               HalfMessages::Size{.connections = 20,
                                  .calls = is_at_peers_port ? 4u : 20u,
                                  .message_bytes = 4'000'000,
                                  .bytes_sent_max = 3'900'000,
                                  .frame_bytes = 1});
  ExpectRecovery([&, start = steady_clock::now()] {
    if (half->connections_lost() > 0 || SecondsSince(start) > 10) half.reset();
    return half.has_value();
  });
}

// Each costs memory before it has said what it wants.
TEST_F(HostileTest, CallsThatSayNothing) {
  const HalfMessages silent(cluster_.Endpoint(leader_), "/decree.v1.KV/Put", {.connections = 120, .calls = 250});
  std::this_thread::sleep_for(std::chrono::seconds(2));
  EXPECT_THAT(ProblemsIn(cluster_.StatusOf(leader_)),
              testing::Contains(testing::HasSubstr("has used up its share of the node's")));
  ExpectOthersServed();
  EXPECT_LT(cluster_.PeakBytes(leader_), 256 * kMiB);
}

// A client may send the largest request and what goes with it, and no more.
TEST_F(HostileTest, AMessageThatIsTooLargeIsRefused) {
  grpc::ChannelArguments arguments;
  arguments.SetMaxSendMessageSize(-1);
  const auto stub = v1::KV::NewStub(
      grpc::CreateCustomChannel(cluster_.Endpoint(leader_), grpc::InsecureChannelCredentials(), arguments));
  v1::PutRequest put;
  put.set_key("large");
  put.set_value(std::string(rpc::kClientMessageBytesMax + 1, 'x'));
  grpc::ClientContext context;
  v1::PutResponse response;
  const grpc::Status status = stub->Put(&context, put, &response);
  EXPECT_EQ(status.error_code(), grpc::StatusCode::RESOURCE_EXHAUSTED) << status.error_message();
  EXPECT_THAT(status.error_message(), testing::HasSubstr(std::to_string(rpc::kClientMessageBytesMax)));
}

// A long token, for example. It ends the connection, and the channel makes another.
TEST_F(HostileTest, MetadataThatIsTooLongIsRefused) {
  const auto stub =
      v1::KV::NewStub(grpc::CreateChannel(cluster_.Endpoint(leader_), grpc::InsecureChannelCredentials()));
  v1::GetRequest get;
  get.set_key(kLarge);
  v1::GetResponse response;
  const auto get_with = [&](size_t token_bytes) {
    grpc::ClientContext context;
    context.AddMetadata("token", std::string(token_bytes, 'x'));
    return stub->Get(&context, get, &response);
  };
  EXPECT_TRUE(get_with(100).ok());
  const grpc::Status refused = get_with(6000);
  EXPECT_EQ(refused.error_code(), grpc::StatusCode::RESOURCE_EXHAUSTED) << refused.error_message();
  EXPECT_TRUE(WaitFor([&] { return get_with(100).ok(); }));
}

INSTANTIATE_TEST_SUITE_P(AtThePort, SmallFramesTest, testing::Bool(),
                         [](const auto& which) { return which.param ? "OfPeers" : "OfClients"; });

INSTANTIATE_TEST_SUITE_P(Of, FloodTest,
                         testing::Values(FloodCase{"Calls", FloodOf::kCalls},
                                         FloodCase{"CallsByHundreds", FloodOf::kCalls, 400},
                                         FloodCase{"CallsAtThePeersPort", FloodOf::kCalls, 60, true},
                                         FloodCase{"CancelledCallsByDozens", FloodOf::kCancelledCalls, 60},
                                         FloodCase{"CancelledCallsByHundreds", FloodOf::kCancelledCalls, 400},
                                         FloodCase{"Pings", FloodOf::kPings},
                                         FloodCase{"DataOfNoCall", FloodOf::kDataOfNoCall},
                                         FloodCase{"Headers", FloodOf::kHeaders},
                                         FloodCase{"HeadersAtThePeersPort", FloodOf::kHeaders, 8, true},
                                         FloodCase{"Questions", FloodOf::kQuestions, 400},
                                         FloodCase{"CallsOfNothing", FloodOf::kCallsOfNothing, 2}),
                         [](const auto& which) { return which.param.name; });

}  // namespace
}  // namespace decree::process
