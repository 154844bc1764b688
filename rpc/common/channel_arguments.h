#pragma once
// The settings of connections, for clients' channels, for channels between nodes, and for servers, kept in one place
// because the two ends must agree.

#include <cstddef>
#include <memory>
#include <string>

#include "paxos/base/time.h"

namespace grpc {
class Channel;
class ChannelCredentials;
class ServerBuilder;
}  // namespace grpc

namespace decree::rpc {

// The largest message between nodes, and from a node to a client. It does not depend on any option, so that every node
// can receive what another sends.
inline constexpr size_t kMessageBytesMax = 16 << 20;
// The largest message from a client. A pipeline's batch may exceed 1 MiB by one request, which may have two values.
inline constexpr size_t kClientMessageBytesMax = 4 << 20;

// Channels connect when first used, and again whenever necessary. Each has a connection of its own, even if several
// lead to the same node. Without credentials a channel uses clear text.
using Credentials = std::shared_ptr<grpc::ChannelCredentials>;

// The time limit for a connection attempt, which takes two round trips: `wanted`, but from 1 to 10 seconds.
Duration ConnectTimeout(Duration wanted = Duration::zero());

// A channel from a client to a node.
std::shared_ptr<grpc::Channel> MakeClientChannel(const std::string& address,
                                                 Duration connect_timeout = ConnectTimeout(),
                                                 const Credentials& credentials = nullptr);
// A channel from node to node. It reconnects within a fraction of an election timeout (gRPC's own back-off would reach
// two minutes), and notices soon that a connection has silently died.
std::shared_ptr<grpc::Channel> MakeNodeChannel(const std::string& address, Duration connect_timeout = ConnectTimeout(),
                                               const Credentials& credentials = nullptr);

// The server's side: accepts the pings of the above channels, and refuses to share its port with another process.
void SetServerArguments(grpc::ServerBuilder& builder);

}  // namespace decree::rpc
