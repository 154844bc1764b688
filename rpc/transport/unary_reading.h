#pragma once
// Reads the request of a unary call. The request is read when there is room for it, judging by the size of the
// connection's latest ones. Then it takes a place among the admitted requests, or waits for one. So a client that sends
// more than can be served is read more slowly (HTTP/2's flow control), and a request that has come is rarely refused
// only to be sent again.
//
// For the loop's thread.

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "rpc/common/failure.h"
#include "rpc/limits/admission.h"
#include "rpc/limits/budget.h"
#include "rpc/transport/server_call.h"

namespace decree::rpc {

class UnaryReading : public ServerCall::Handler, public std::enable_shared_from_this<UnaryReading> {
 public:
  // Says why a call of this connection is refused before its request is read; nothing if it is not.
  using Screen = std::function<std::optional<Failure>(const Callers::Connection&)>;

  // `admission` must outlive this object. It is null if the method's requests need no place.
  UnaryReading(std::unique_ptr<ServerCall> wire, Admission* admission)
      : wire_(std::move(wire)), admission_(admission) {}

  void Begin(const Screen& screen = nullptr);

 protected:
  // The request has come. `place` is empty if there are too many requests.
  virtual void OnRequest(Admission::Place place) = 0;
  // The call has no request, or one that cannot be parsed.
  virtual void Refuse(const Failure& failure) = 0;
  void OnGone() override;

  ServerCall& wire() const { return *wire_; }

 private:
  void Read();
  void OnMessage() final;
  void OnHalfClosed() final;
  void OnWritten() override {}
  // Takes a place for the request, or waits for one. Waiting does not help if the client has as many requests as it
  // may.
  void TakePlace(const Admission::ClientPtr& client);
  void AwaitPlace(const Admission::ClientPtr& client);
  void Serve(Admission::Place place);

  const std::unique_ptr<ServerCall> wire_;
  Admission* const admission_;
  Budget::Piece reading_;
};

}  // namespace decree::rpc
