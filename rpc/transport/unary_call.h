#pragma once
// A call with one request and one answer.

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "rpc/common/failure.h"
#include "rpc/service/call.h"
#include "rpc/transport/methods.h"
#include "rpc/transport/unary_reading.h"

namespace decree::rpc {

template <typename Request, typename Response>
class UnaryCall : public Call<Request, Response>, public UnaryReading {
 public:
  using Serve = std::function<void(CallPtr<Request, Response>)>;

  UnaryCall(std::unique_ptr<ServerCall> wire, Admission* admission, const Serve& serve)
      : UnaryReading(std::move(wire), admission), serve_(serve) {
    const std::shared_ptr<Callers::Connection>& connection = this->wire().connection();
    this->taker_ = {connection, &connection->answers()};
    this->trace_.arrived = this->wire().arrived_at();
  }

  bool IsGone() const override { return wire().is_ending(); }
  const std::string& caller() const override { return wire().connection()->address(); }
  Origin origin() const override { return wire().connection()->origin(); }
  CallerIdentity Identity() const override { return wire().Identity(); }
  Duration TimeLeft() const override { return wire().TimeLeft(); }
  void Finish() override {
    Leave(this->response_.ByteSizeLong(), nullptr);
    wire().WriteAndEnd(Payload::Take(this->response_));
  }
  void Fail(const Failure& failure) override {
    Leave(failure.text.size(), &failure);
    wire().Fail(failure);
  }

 protected:
  // Ends the call with a serialized response, of which `bytes` count toward the connection's budget.
  void FinishEncoded(const grpc::ByteBuffer& response, size_t bytes) {
    Leave(bytes, nullptr);
    wire().WriteAndEnd(Payload(response));
  }

 private:
  // The memory that gRPC takes for a call, without the answer.
  static constexpr size_t kCallBytes = 4 << 10;

  void OnRequest(Admission::Place place) override {
    this->Enter(std::move(place));
    this->trace_.admitted = wire().Now();
    if (const auto parsed = wire().TakeParsed()) {
      this->request_.Swap(static_cast<Request*>(parsed.get()));
    } else if (!wire().TakeRequest(this->request_)) {
      return Fail(wire().Unreadable());
    }
    serve_(std::static_pointer_cast<UnaryCall>(this->shared_from_this()));
  }
  void Refuse(const Failure& failure) override { Fail(failure); }

  // Sends the answer, if anybody still waits for it. The answer holds its room until the call is gone.
  void Leave(size_t bytes, const Failure* failure) {
    wire().method().metrics->Record(this->trace_, *this, failure, wire().Now());
    this->LeavePlace();
    this->Hold(this->TakeRoom(wire().is_ending() ? 0 : kCallBytes + bytes));
  }

  const Serve& serve_;
};

// Begins to serve a method. `admission` gives each request its place and must outlive the
// method; it is null if requests need none.
template <typename Request, typename Response>
void OfferUnary(Methods& methods, Method method, Admission* admission,
                typename UnaryCall<Request, Response>::Serve serve, UnaryReading::Screen screen = nullptr) {
  methods.Add<Request, Response>(std::move(method), [admission, serve = std::move(serve),
                                                     screen = std::move(screen)](std::unique_ptr<ServerCall> wire) {
    std::make_shared<UnaryCall<Request, Response>>(std::move(wire), admission, serve)->Begin(screen);
  });
}

}  // namespace decree::rpc
