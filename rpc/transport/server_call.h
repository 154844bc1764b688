#pragma once
// A call to a port, for any method, from its beginning to its end. It has one read and one write in progress at most;
// the handler decides what to read and write. This is the event loop's half of the call, and `GrpcCall` is the other.
//
// A call exists before its first message has come, so that calls that never send anything are counted and limited too.
//
// For the loop's thread.

#include <cstddef>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <google/protobuf/io/zero_copy_stream.h>
#include <google/protobuf/message.h>
#include <grpcpp/support/status.h>

#include "paxos/base/time.h"
#include "rpc/common/failure.h"
#include "rpc/loop/event_loop.h"
#include "rpc/service/call.h"
#include "rpc/transport/callers.h"
#include "rpc/transport/grpc_call.h"
#include "rpc/transport/method.h"

namespace decree::rpc {

class ServerCall final : private GrpcCall::Owner, private Event {
 public:
  // Serves a call. Once the call has ended, by whatever side, only `OnGone` is called.
  class Handler {
   public:
    virtual ~Handler() = default;
    // A message has been read.
    virtual void OnMessage() = 0;
    // The caller will send no more.
    virtual void OnHalfClosed() = 0;
    // The next message may be written.
    virtual void OnWritten() = 0;
    // Nothing follows, and the call releases the handler.
    virtual void OnGone() = 0;
  };
  using Receive = std::function<void(std::unique_ptr<ServerCall>)>;

  // Runs on the front. `method` is null if it is unknown, and must outlive the call. `is_read_early`: the first message
  // comes without a `Read`.
  ServerCall(Front& front, std::unique_ptr<GrpcCall> wire, const Method* method, bool is_read_early);
  ~ServerCall();
  ServerCall(const ServerCall&) = delete;
  ServerCall& operator=(const ServerCall&) = delete;

  // The method's path, such as /decree.v1.KV/Put.
  const std::string& path() const { return wire_->path(); }
  bool has_method() const { return method_ != nullptr; }
  const Method& method() const { return *method_; }
  // How long the caller will wait for the answer; the method's default if it did not say.
  Duration TimeLeft() const { return Deadline() == kTimeNever ? method_->default_timeout : Deadline() - Now(); }
  Time Now() const { return loop_.Now(); }
  Time arrived_at() const { return wire_->arrived_at(); }
  // The caller's deadline; kTimeNever if it has none.
  Time Deadline() const { return wire_->deadline(); }
  // The connection by which the call has come, once it was set.
  void SetConnection(std::shared_ptr<Callers::Connection> connection);
  const std::shared_ptr<Callers::Connection>& connection() const { return connection_; }
  // The caller's address and port, as gRPC names them.
  const std::string& caller() const { return wire_->caller(); }
  // The caller's verified certificate as PEM; empty if it has none.
  std::string CallerCertificate() const;
  // Whether that had expired before the connection's first call. A resumed TLS session skips the handshake's check.
  bool HasExpiredCertificate() const;
  const CertificateHolder& Holder() const;
  const CallerIdentity& Identity() const;
  // Replaces the token of the call's metadata.
  void SetToken(const std::string& token);

  // Sets the handler, which owns this object, and keeps it alive until the call is gone. Call it before any of the
  // following.
  void Begin(std::shared_ptr<Handler> handler) { handler_ = std::move(handler); }
  void Read();
  // The message that was read, if a front thread has parsed it as the method's request type; otherwise null.
  std::unique_ptr<google::protobuf::Message> TakeParsed() { return std::move(received_.payload.message); }
  // The message in either case. False if it is malformed, or exceeds the method's limits. The first is for other nodes'
  // messages, the other for clients'.
  bool TakeMessage(google::protobuf::Message& message);
  bool TakeRequest(google::protobuf::Message& request);
  // The error for a message that these reject.
  Failure Unreadable() const;
  // For a method that `takes_bytes`: a stream over the message's own memory, which belongs to gRPC and counts towards
  // its quota. It is released with the stream.
  std::shared_ptr<google::protobuf::io::ZeroCopyInputStream> TakeStream();
  size_t received_bytes() const { return received_.bytes; }
  void DropMessage() { received_ = {}; }
  // `OnWritten` follows once all of the messages are written.
  void Write(std::vector<Payload> messages);
  void Write(Payload message);
  // These end the call. They do nothing if it has ended already.
  void End(const grpc::Status& status);
  void Fail(const Failure& failure);
  void WriteAndEnd(Payload message);
  void WriteAndEnd(const google::protobuf::Message& message) { WriteAndEnd(Payload::Encode(message)); }
  // Makes all pending operations fail; `OnGone` follows.
  void Cancel();
  // Tells whether a request of this call is being served; ending the call implies that none is. A connection without
  // such a request may have to make room for others, even while an answer waits to be taken.
  void SetBusy(bool is_busy);
  // Moves the call to the pool of long-lived streams. False if its client has no capacity left there.
  bool MakeLongLived() { return connection_->MakeLongLived(state_, loop_.RoughlyNow()); }

  bool is_writing() const { return is_writing_; }
  // Whether the call has ended: nothing more can be read or written.
  bool is_ending() const { return is_ending_; }
  // Whether gRPC has finished with the call, so that it needs no handler and may be destroyed.
  bool is_gone() const { return is_gone_; }

 private:
  void OnReceived(GrpcCall::Received received) override;
  void OnWritten(bool ok) override;
  void OnEnded() override { is_ending_ = true; }
  void OnGone() override;
  // Delivers the oldest message that was read ahead.
  void OnEvent(bool ok) override;
  void Deliver(GrpcCall::Received received);
  void Finish(grpc::Status status, std::optional<std::string> detail);
  bool SwapWithParsed(google::protobuf::Message& message);
  void Release();

  Front& front_;
  EventLoop& loop_;
  std::unique_ptr<GrpcCall> wire_;
  const Method* const method_;
  std::shared_ptr<Callers::Connection> connection_;
  std::shared_ptr<Handler> handler_;  // until the call is gone
  GrpcCall::Received received_;
  std::list<GrpcCall::Received> read_ahead_;
  mutable std::optional<CallerIdentity> identity_;  // read when it is first needed

  Callers::CallState state_;
  bool is_receiving_;            // The front will report a message without being asked.
  bool awaits_message_ = false;  // The handler has asked for one that the front has yet to report.
  bool is_delivery_deferred_ = false;
  bool is_writing_ = false;
  bool is_ending_ = false;
  bool is_gone_ = false;
};

}  // namespace decree::rpc
