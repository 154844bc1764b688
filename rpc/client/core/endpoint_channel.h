#pragma once
// The client's channel to one endpoint.

#include <memory>
#include <string>

#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>

#include "decree/v1/admin.grpc.pb.h"
#include "decree/v1/auth.grpc.pb.h"
#include "decree/v1/coordination.grpc.pb.h"
#include "decree/v1/kv.grpc.pb.h"
#include "rpc/common/renewing_channel.h"

namespace decree::rpc {

struct EndpointStubs {
  explicit EndpointStubs(const std::shared_ptr<grpc::Channel>& to_endpoint)
      : channel(to_endpoint), kv(to_endpoint), admin(to_endpoint), auth(to_endpoint), leases(to_endpoint) {}

  grpc_connectivity_state State() const { return channel->GetState(/*try_to_connect=*/false); }

  const std::shared_ptr<grpc::Channel> channel;
  v1::KV::Stub kv;
  v1::Admin::Stub admin;
  v1::Auth::Stub auth;
  v1::Leases::Stub leases;
};

using EndpointChannel = RenewingChannel<EndpointStubs>;

// Null before the client has logged in, and empty if the cluster needs no token.
using LoginToken = std::shared_ptr<const std::string>;

inline void AddToken(const LoginToken& token, grpc::ClientContext& context) {
  if (token != nullptr && !token->empty()) context.AddMetadata("token", *token);
}

}  // namespace decree::rpc
