#pragma once
// A call with one request and several answers, of which the node holds one at a time.

#include <functional>
#include <memory>
#include <utility>

#include "rpc/transport/unary_call.h"

namespace decree::rpc {

// `Finish` sends the last answer.
template <typename Request, typename Response>
class StreamedCall final : public UnaryCall<Request, Response> {
 public:
  using Serve = typename UnaryCall<Request, Response>::Serve;

  // It has room of its own among `answers`, so that a slow reader holds up no other call of its connection.
  StreamedCall(std::unique_ptr<ServerCall> wire, Admission& admission, Budget& answers, const Serve& serve)
      : UnaryCall<Request, Response>(std::move(wire), &admission, serve) {
    const std::shared_ptr<Callers::Connection>& connection = this->wire().connection();
    this->taker_ =
        std::make_shared<Budget::Holder>(answers, connection->client(), [connection] { return connection->CutOff(); });
  }

  // Sends the response and empties it. Calls `then` when it has left; never if the caller goes away before.
  void SendPart(std::function<void()> then) {
    if (this->IsGone()) return;
    if (this->has_place()) LeaveWithLittle();
    part_ = this->TakeRoom(this->response_.ByteSizeLong());
    then_ = std::move(then);
    this->wire().SetBusy(false);
    this->wire().Write(Payload::Take(this->response_));
  }

 private:
  // Without its place nobody counts the request, so it keeps only what was checked.
  void LeaveWithLittle() {
    this->request_.DiscardUnknownFields();
    Request(this->request_).Swap(&this->request_);
    this->LeavePlace();
  }

  void OnWritten() override {
    part_ = {};
    this->wire().SetBusy(true);
    std::exchange(then_, nullptr)();
  }

  void OnGone() override {
    UnaryReading::OnGone();
    part_ = {};
    then_ = nullptr;
    this->taker().Close();
  }

  Budget::Piece part_;  // the room of the answer that is being sent
  std::function<void()> then_;
};

// Like `OfferUnary`, for a method with a stream of responses. Such a call has no default deadline.
template <typename Request, typename Response, typename Serve>
void OfferStreamed(Methods& methods, Method method, Admission& admission, Budget& answers, Serve serve_streamed) {
  using Streamed = StreamedCall<Request, Response>;
  const typename Streamed::Serve serve = [serve_streamed](const CallPtr<Request, Response>& call) {
    serve_streamed(std::static_pointer_cast<Streamed>(call));
  };
  method.default_timeout = Duration::max();
  methods.Add<Request, Response>(std::move(method), [&admission, &answers, serve](std::unique_ptr<ServerCall> wire) {
    std::make_shared<Streamed>(std::move(wire), admission, answers, serve)->Begin();
  });
}

}  // namespace decree::rpc
