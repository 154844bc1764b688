#include "rpc/common/channel_arguments.h"

#include <algorithm>

#include <grpcpp/create_channel.h>
#include <grpcpp/security/credentials.h>
#include <grpcpp/server_builder.h>
#include <grpcpp/support/channel_arguments.h>

namespace decree::rpc {
namespace {

// How long an address counts that was found for a name. A node may come back elsewhere under its old name.
constexpr int kNamesKeptMs = 1000;

// In milliseconds: the first and the longest pause before reconnecting, how often to ping the other end, and how long
// it may take to reply.
struct Pace {
  int reconnect_min_ms;
  int reconnect_max_ms;
  int ping_every_ms;
  int ping_timeout_ms;
};
constexpr Pace kClientPace{100, 500, 5000, 5000};
constexpr Pace kNodePace{50, 250, 2000, 2000};
constexpr Pace kServerPace{0, 0, 30'000, 10'000};

grpc::ChannelArguments ArgumentsFor(const Pace& pace, Duration connect_timeout) {
  const auto connect_timeout_ms = static_cast<int>(ToMilliseconds(connect_timeout));
  grpc::ChannelArguments arguments;
  arguments.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, pace.reconnect_min_ms);
  arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, pace.reconnect_max_ms);
  arguments.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS, connect_timeout_ms);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, pace.ping_every_ms);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, std::max(pace.ping_timeout_ms, connect_timeout_ms));
  // A quiet stream must keep pinging, or it would never notice that its node has stopped.
  arguments.SetInt(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
  arguments.SetInt(GRPC_ARG_DNS_MIN_TIME_BETWEEN_RESOLUTIONS_MS, kNamesKeptMs);
  arguments.SetMaxReceiveMessageSize(kMessageBytesMax);
  arguments.SetMaxSendMessageSize(kMessageBytesMax);
  // A node's address is all that is needed to reach it; no name service may redirect us.
  arguments.SetInt(GRPC_ARG_SERVICE_CONFIG_DISABLE_RESOLUTION, 1);
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  // We retry ourselves, because gRPC does not know what may have been carried out.
  arguments.SetInt(GRPC_ARG_ENABLE_RETRIES, 0);
  // Statistics that nobody reads.
  arguments.SetInt(GRPC_ARG_ENABLE_CHANNELZ, 0);
  // Otherwise gRPC shares a connection between channels with equal arguments.
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  return arguments;
}

std::shared_ptr<grpc::Channel> MakeChannel(const std::string& address, const grpc::ChannelArguments& arguments,
                                           const Credentials& credentials) {
  return grpc::CreateCustomChannel(address, credentials != nullptr ? credentials : grpc::InsecureChannelCredentials(),
                                   arguments);
}

}  // namespace

Duration ConnectTimeout(Duration wanted) { return std::clamp<Duration>(wanted, Seconds(1), Seconds(10)); }

std::shared_ptr<grpc::Channel> MakeClientChannel(const std::string& address, Duration connect_timeout,
                                                 const Credentials& credentials) {
  return MakeChannel(address, ArgumentsFor(kClientPace, connect_timeout), credentials);
}

std::shared_ptr<grpc::Channel> MakeNodeChannel(const std::string& address, Duration connect_timeout,
                                               const Credentials& credentials) {
  grpc::ChannelArguments arguments = ArgumentsFor(kNodePace, connect_timeout);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_PERMIT_WITHOUT_CALLS, 1);
  return MakeChannel(address, arguments, credentials);
}

void SetServerArguments(grpc::ServerBuilder& builder) {
  builder.AddChannelArgument(GRPC_ARG_ALLOW_REUSEPORT, 0);
  // gRPC's statistics and deadlines for each call: nobody reads the former, and we keep the latter ourselves.
  builder.AddChannelArgument(GRPC_ARG_ENABLE_CHANNELZ, 0);
  builder.AddChannelArgument("grpc.enable_deadline_checking", 0);  // Newer versions lack the macro.
  // 0 means no limit: clients may ping as often as they like.
  builder.AddChannelArgument(GRPC_ARG_HTTP2_MAX_PING_STRIKES, 0);
  builder.AddChannelArgument(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_PERMIT_WITHOUT_CALLS, 1);
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_TIME_MS, kServerPace.ping_every_ms);
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, kServerPace.ping_timeout_ms);
}

}  // namespace decree::rpc
