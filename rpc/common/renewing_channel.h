#pragma once
// A gRPC channel to a host name that is replaced while it keeps failing.
//
// After a failed DNS lookup gRPC backs off for up to two minutes, and no channel argument changes that. A container's
// name disappears whenever the container stops, so its node would stay unreachable long after a restart. A new channel
// resolves the name at once.
//
// A channel with TLS is also replaced whenever it has no connection, so that it uses renewed certificates.
//
// Thread-safe.

#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include <grpcpp/channel.h>

#include "rpc/common/host_port.h"

namespace decree::rpc {

inline constexpr std::chrono::seconds kChannelLifetimeMin(1);

// `Stubs` is constructed from each channel. A call that has started keeps its channel alive by itself.
template <typename Stubs>
class RenewingChannel {
 public:
  using MakeChannel = std::function<std::shared_ptr<grpc::Channel>()>;

  // `make` returns a new channel to `address`. A failing channel is kept for at least `lifetime_min`.
  RenewingChannel(const std::string& address, MakeChannel make,
                  std::chrono::nanoseconds lifetime_min = kChannelLifetimeMin, bool has_tls = false)
      : make_(std::move(make)), has_name_(HasHostName(address)), has_tls_(has_tls), lifetime_min_(lifetime_min) {
    Renew();
  }

  // The stubs for the next call.
  std::shared_ptr<Stubs> Get() {
    const std::lock_guard lock(mutex_);
    if (IsOutdated() && std::chrono::steady_clock::now() - made_at_ >= lifetime_min_) Renew();
    return stubs_;
  }

 private:
  bool IsOutdated() const {
    if (!has_name_ && !has_tls_) return false;
    const grpc_connectivity_state state = channel_->GetState(/*try_to_connect=*/false);
    return state == GRPC_CHANNEL_TRANSIENT_FAILURE || (has_tls_ && state == GRPC_CHANNEL_IDLE);
  }

  void Renew() {
    channel_ = make_();
    stubs_ = std::make_shared<Stubs>(channel_);
    made_at_ = std::chrono::steady_clock::now();
  }

  const MakeChannel make_;
  const bool has_name_;
  const bool has_tls_;
  const std::chrono::nanoseconds lifetime_min_;
  std::mutex mutex_;
  std::shared_ptr<grpc::Channel> channel_;
  std::shared_ptr<Stubs> stubs_;
  std::chrono::steady_clock::time_point made_at_;
};

}  // namespace decree::rpc
