#pragma once
// A long-lived call with one request, which waits for a lock or observes one.
//
// Not thread-safe.

#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "rpc/api/watch_stream.h"
#include "rpc/service/sub_call.h"
#include "rpc/transport/methods.h"
#include "rpc/transport/stream.h"

namespace decree::rpc {

// The parent for the requests that a stream makes of the services.
AnyCallPtr DetachedCallerOf(const ServerCall& wire);

class WaitingCall final : public StreamBase {
 public:
  using Ptr = std::shared_ptr<WaitingCall>;
  using Start = std::function<void(const Ptr&)>;

  // `start` runs when the request has arrived, and must outlive the call.
  WaitingCall(StreamGroup& group, std::unique_ptr<ServerCall> wire, const Start& start)
      : StreamBase(group, std::move(wire)), start_(start) {}

  using StreamBase::Fail;
  using StreamBase::TakeMessage;
  // `cancel` runs when the call is gone.
  void SetCancel(std::function<void()> cancel) { cancel_ = std::move(cancel); }
  // Sends one of many responses. While the client does not read, only the newest is kept.
  void Publish(const google::protobuf::Message& response);

 private:
  void OnMessage() override { start_(std::static_pointer_cast<WaitingCall>(shared_from_this())); }
  void OnHalfClosed() override { Fail(wire().Unreadable()); }
  void OnDrained() override;
  void OnClosed() override;

  const Start& start_;
  std::function<void()> cancel_;
  std::optional<grpc::Slice> unsent_newest_;
  Budget::Piece newest_memory_;
};

inline OnFailure FailureOf(const WaitingCall::Ptr& call) {
  return [call](const Failure& failure) { call->Fail(failure); };
}

// Marks a method as a long-lived stream with small requests.
inline Method LongLived(Method method) {
  method.request_bytes_max = kStreamRequestBytesMax;
  method.is_long_lived = true;
  return method;
}

// `serve` takes the call and its request.
template <typename Request, typename Response, typename Serve>
void OfferWaiting(Methods& methods, Method method, StreamGroup& group, Serve serve) {
  const WaitingCall::Start start = [serve](const WaitingCall::Ptr& call) {
    if (Request request; call->TakeMessage(request)) serve(call, request);
  };
  methods.Add<Request, Response>(LongLived(std::move(method)), [&group, start](std::unique_ptr<ServerCall> wire) {
    std::make_shared<WaitingCall>(group, std::move(wire), start)->Begin();
  });
}

}  // namespace decree::rpc
