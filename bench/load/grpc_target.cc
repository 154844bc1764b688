#include "bench/load/grpc_target.h"

#include <algorithm>

#include "rpc/common/channel_arguments.h"
#include "rpc/common/tls_files.h"

namespace decree::bench {
namespace {

constexpr int kEventsMax = 256;  // taken in by one Poll

gpr_timespec After(Duration wait) {
  return gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC),
                      gpr_time_from_nanos(std::max(wait, Duration::zero()).count(), GPR_TIMESPAN));
}

}  // namespace

GrpcTarget::GrpcTarget(const TargetOptions& options) : options_(options) {
  const rpc::Credentials credentials = rpc::ClientCredentials(options_.tls).Read();
  for (const std::string& address : options_.endpoints) {
    for (size_t i = 0; i < options_.channels; ++i) {
      channels_.push_back(rpc::MakeClientChannel(address, rpc::ConnectTimeout(), credentials));
    }
  }
}

GrpcTarget::~GrpcTarget() {
  Close();
  queue_.Shutdown();
  void* tag = nullptr;
  bool ok = false;
  while (queue_.Next(&tag, &ok)) static_cast<rpc::Event*>(tag)->OnEvent(ok);
}

Status GrpcTarget::Connect(Duration timeout) {
  const Time deadline = clock_.Now() + timeout;
  for (const auto& channel : channels_) channel->GetState(/*try_to_connect=*/true);
  for (size_t i = 0; i < channels_.size(); ++i) {
    if (channels_[i]->WaitForConnected(After(deadline - clock_.Now()))) continue;
    return absl::UnavailableError(
        StrCat("no connection to ", options_.endpoints[i / options_.channels], " within ", ToMilliseconds(timeout),
               " ms; all of --endpoints must be running. `decree health` with the same options gives the cause"));
  }
  return OkStatus();
}

void GrpcTarget::Poll(Time until) {
  Flush();
  void* tag = nullptr;
  bool ok = false;
  gpr_timespec deadline = After(until - clock_.Now());
  for (int i = 0; i < kEventsMax; ++i) {
    if (queue_.AsyncNext(&tag, &ok, deadline) != grpc::CompletionQueue::GOT_EVENT) break;
    static_cast<rpc::Event*>(tag)->OnEvent(ok);
    deadline = gpr_inf_past(GPR_CLOCK_MONOTONIC);
  }
}

void GrpcTarget::LimitTime(grpc::ClientContext& context, Duration timeout) { context.set_deadline(After(timeout)); }

}  // namespace decree::bench
