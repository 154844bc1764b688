#include "rpc/common/renewing_channel.h"

#include <chrono>
#include <memory>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "rpc/common/channel_arguments.h"

namespace decree::rpc {
namespace {

// Whether a channel for `address` is replaced after it has failed.
bool IsRenewed(const std::string& address, std::chrono::nanoseconds lifetime_min) {
  using ChannelPtr = std::shared_ptr<grpc::Channel>;
  // Nothing listens there.
  RenewingChannel<ChannelPtr> renewing(
      address, [] { return MakeClientChannel("127.0.0.1:1"); }, lifetime_min);
  const ChannelPtr first = *renewing.Get();
  EXPECT_EQ(*renewing.Get(), first) << "it has not failed yet";
  const auto deadline = std::chrono::system_clock::now() + std::chrono::seconds(60);
  for (auto state = first->GetState(true); state != GRPC_CHANNEL_TRANSIENT_FAILURE; state = first->GetState(true)) {
    if (!first->WaitForStateChange(state, deadline)) break;
  }
  return *renewing.Get() != first;
}

TEST(RenewingChannelTest, ReplacesAFailedChannelToAHostName) { EXPECT_TRUE(IsRenewed("node.test:1", {})); }

TEST(RenewingChannelTest, KeepsAYoungChannel) { EXPECT_FALSE(IsRenewed("node.test:1", std::chrono::hours(1))); }

TEST(RenewingChannelTest, KeepsAChannelToAnIpAddress) {
  EXPECT_FALSE(IsRenewed("127.0.0.1:1", {}));
  EXPECT_FALSE(IsRenewed("[::1]:1", {}));
}

}  // namespace
}  // namespace decree::rpc
