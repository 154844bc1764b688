// Counters, guards and deletes of ranges, on real nodes.

#include <future>
#include <set>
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

TEST(OperationsTest, EachSeatIsSoldOnceThoughTheLeaderDies) {
  constexpr size_t kSeats = 200;  // The client's retry budget has to last for all requests.
  ProcessCluster cluster(3, {.has_slow_disks = true});
  const uint32_t leader = cluster.AwaitLeader();
  std::vector<std::promise<StatusOr<v1::CounterResponse>>> answers(2 * kSeats);
  const auto client = cluster.NewClient(Seconds(60));
  const auto add = FromText<v1::AddRequest>(StrCat("key: 'sold' amount: 1 max: ", kSeats));
  ASSERT_TRUE(client->Put("opens", "the session").ok());
  // So that it dies with requests that the others have, and that are not answered.
  for (uint32_t node = 1; node <= 3; ++node) cluster.DelaySyncs(node, Milliseconds(200));
  for (auto& answer : answers) client->Start(add, [&answer](auto response) { answer.set_value(std::move(response)); });
  std::this_thread::sleep_for(Milliseconds(100));
  cluster.Kill(leader);
  for (uint32_t node = 1; node <= 3; ++node) cluster.DelaySyncs(node, Duration::zero());
  std::set<int64_t> seats;
  for (auto& answer : answers) {
    const StatusOr<v1::CounterResponse> response = answer.get_future().get();
    if (response.ok()) {
      EXPECT_TRUE(seats.insert(response->new_number()).second);
    } else {
      ASSERT_EQ(rpc::ErrorDetailOf(response.status()).current_number(), int64_t{kSeats}) << response.status();
      ASSERT_FALSE(rpc::MayHaveHappened(response.status())) << "a refusal holds for all copies";
    }
  }
  EXPECT_EQ(seats.size(), kSeats);
  EXPECT_TRUE(cluster.AwaitAgreement());
}

TEST(OperationsTest, AFollowerTellsWhatARangeHeldAlsoToARepeatAndAsItsOutcome) {
  ProcessCluster cluster(3);
  const uint32_t follower = cluster.AwaitLeader() % 3 + 1;
  const auto client = cluster.NewClient(Seconds(30));
  ASSERT_TRUE(client->Put("k1", "one").ok() && client->Put("k2", "two").ok());
  const auto stub =
      v1::KV::NewStub(grpc::CreateChannel(cluster.Endpoint(follower), grpc::InsecureChannelCredentials()));
  v1::OpenSessionResponse opened;
  grpc::ClientContext opening;
  ASSERT_TRUE(stub->OpenSession(&opening, {}, &opened).ok());
  auto del = FromText<v1::DeleteRangeRequest>("header {number: 1} prefix: 'k' return_previous: true");
  del.mutable_header()->set_session(opened.session());
  for (int copy = 0; copy < 2; ++copy) {
    grpc::ClientContext context;
    v1::DeleteRangeResponse response;
    ASSERT_TRUE(stub->DeleteRange(&context, del, &response).ok());
    ASSERT_EQ(response.previous_size(), 2);
    EXPECT_EQ(response.previous(1).value(), "two");
    EXPECT_EQ(client->Put("k2", "new")->version(), 1u + copy);
  }
  for (const bool settle : {false, true}) {
    const v1::RequestAnswer answer = client->Outcome(opened.session(), 1, settle)->answer();
    EXPECT_EQ(answer.deleted(), 2u);
    EXPECT_EQ(answer.deleted_kvs_size(), 2);
  }
  ASSERT_TRUE(client->Compact(0).ok());
  EXPECT_TRUE(WaitFor([&] {
    return client->Put("other", "").ok() && client->Outcome(opened.session(), 1, false)->answer().previous_omitted();
  }));
}

}  // namespace
}  // namespace decree::process
