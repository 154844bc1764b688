#include "rpc/api/waiting_call.h"

namespace decree::rpc {

AnyCallPtr DetachedCallerOf(const ServerCall& wire) {
  const std::shared_ptr<Callers::Connection>& connection = wire.connection();
  return std::make_shared<DetachedCaller>(connection->address(), wire.Identity(),
                                          std::shared_ptr<Budget::Holder>(connection, &connection->answers()));
}

void WaitingCall::Publish(const google::protobuf::Message& response) {
  constexpr size_t kQueuedBytesMax = 16 << 10;
  if (taker().held() + response.ByteSizeLong() > kQueuedBytesMax && !taker().HasClientRoom()) {
    return Fail(Overloaded("the response buffer is full: this client is not reading its streams"));
  }
  unsent_newest_.emplace(response.SerializeAsString());
  newest_memory_ = taker().Charge(unsent_newest_->size());
  if (taker().held() - newest_memory_.bytes() < kQueuedBytesMax) OnDrained();
}

void WaitingCall::OnDrained() {
  newest_memory_ = {};
  if (unsent_newest_.has_value()) SendEncoded(*std::exchange(unsent_newest_, std::nullopt));
}

void WaitingCall::OnClosed() {
  if (cancel_ != nullptr) std::exchange(cancel_, nullptr)();
}

}  // namespace decree::rpc
