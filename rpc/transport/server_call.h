#pragma once
// A call to a port, for any method, from its beginning to its end. Messages are bytes here. gRPC allows one read and
// one write at a time, and after the end of a call only waiting for the operations that were begun. This class takes
// care of that; the handler decides what to read and write.
//
// A call exists before its first message has come, so that calls that never send anything are counted and limited too.
//
// For the loop's thread.

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <google/protobuf/io/zero_copy_stream.h>
#include <google/protobuf/message.h>
#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/support/byte_buffer.h>
#include <grpcpp/support/status.h>

#include "paxos/base/time.h"
#include "rpc/common/failure.h"
#include "rpc/loop/event_loop.h"
#include "rpc/service/call.h"
#include "rpc/transport/callers.h"
#include "rpc/transport/method.h"

namespace decree::rpc {

// The metadata in which the JSON gateway passes on its client's address, certificate name and token. Only calls from
// within the process may set it.
inline constexpr char kGatewayCallerKey[] = "decree-gateway-caller";
inline constexpr char kGatewayUserKey[] = "decree-gateway-user-bin";
inline constexpr char kGatewayTokenKey[] = "decree-gateway-token-bin";

class ServerCall {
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

  // Waits for the next call, and hands it to `receive`, which begins it. `service` and `receive` must outlive the wait.
  static void Await(EventLoop& loop, grpc::AsyncGenericService& service, const Receive& receive);
  ~ServerCall();
  ServerCall(const ServerCall&) = delete;
  ServerCall& operator=(const ServerCall&) = delete;

  // The method's path, such as /decree.v1.KV/Put.
  const std::string& path() const { return context_.method(); }
  // The entry for that path, once it was set. It must outlive the call.
  void SetMethod(const Method& method) { method_ = &method; }
  const Method& method() const { return *method_; }
  // How long the caller will wait for the answer; the method's default if it did not say.
  Duration TimeLeft() const { return TimeLeftOr(method_->default_timeout); }
  Time Now() const { return loop_.Now(); }
  // The caller's deadline; kTimeNever if it has none.
  Time Deadline() const;
  // The connection by which the call has come, once it was set.
  void SetConnection(std::shared_ptr<Callers::Connection> connection);
  const std::shared_ptr<Callers::Connection>& connection() const { return connection_; }
  // The caller's address and port, as gRPC names them.
  std::string caller() const;
  // The caller's verified certificate as PEM; empty if it has none.
  std::string CallerCertificate() const;
  const CallerIdentity& Identity() const;
  // Replaces the token of the call's metadata.
  void SetToken(const std::string& token);

  // Sets the handler, which owns this object, and keeps it alive until the call is gone. Call it before any of the
  // following.
  void Begin(std::shared_ptr<Handler> handler) { handler_ = std::move(handler); }
  void Read();
  // The message that was read, as a copy: gRPC 1.51 crashes if anybody but gRPC itself releases a piece of its memory
  // while others wait for memory of the same quota.
  std::string TakeBytes();
  // The same, parsed. False if the message is malformed, or exceeds the method's limits. The first is for
  // other nodes' messages, the other for clients'.
  bool TakeMessage(google::protobuf::Message& message);
  bool TakeRequest(google::protobuf::Message& request);
  // The error for a message that these reject.
  Failure Unreadable() const;
  // The same as a stream over the message's own memory, which belongs to gRPC and counts towards its quota. It is
  // released with the stream.
  std::shared_ptr<google::protobuf::io::ZeroCopyInputStream> TakeStream();
  size_t received_bytes() const { return received_.Length(); }
  void DropMessage() { received_.Clear(); }
  void Write(const google::protobuf::Message& message);
  void Write(const grpc::ByteBuffer& encoded);
  // These end the call. They do nothing if it has ended already.
  void End(const grpc::Status& status);
  void Fail(const Failure& failure);
  void WriteAndEnd(const google::protobuf::Message& message);
  void WriteAndEnd(const grpc::ByteBuffer& encoded);
  // Makes all pending operations fail; `OnGone` follows.
  void Cancel() { context_.TryCancel(); }
  // Tells whether a request of this call is being served; ending the call implies that none is. A connection without
  // such a request may have to make room for others, even while an answer waits to be taken.
  void SetBusy(bool is_busy);
  // Moves the call to the pool of long-lived streams. False if its client has no capacity left there.
  bool MakeLongLived() { return connection_->MakeLongLived(state_, loop_.RoughlyNow()); }

  bool is_writing() const { return is_writing_; }
  // Whether the call has ended: nothing more can be read or written.
  bool is_ending() const { return is_ending_; }

 private:
  ServerCall(EventLoop& loop, const Receive& receive);

  Duration TimeLeftOr(Duration fallback) const;
  std::string AuthProperty(const char* name) const;
  std::string Metadata(const char* key) const;
  void OnArrived(bool ok);
  void OnRead(bool ok);
  void OnWritten(bool ok);
  void OnDone(bool ok);
  void OnFinished(bool ok);
  void GoIfDone();
  void* Tag(Event& event);

  EventLoop& loop_;
  const Receive& receive_;
  std::unique_ptr<ServerCall> self_;  // until the call has arrived
  grpc::GenericServerContext context_;
  grpc::GenericServerAsyncReaderWriter wire_;
  const Method* method_ = nullptr;
  std::shared_ptr<Callers::Connection> connection_;
  std::shared_ptr<Handler> handler_;  // until the call is gone
  grpc::ByteBuffer received_;
  mutable std::optional<CallerIdentity> identity_;  // read when it is first needed

  Callers::CallState state_;
  bool is_writing_ = false;
  bool is_ending_ = false;
  int under_way_ = 0;

  MemberEvent<ServerCall, &ServerCall::OnArrived> arrived_{this};
  MemberEvent<ServerCall, &ServerCall::OnRead> read_{this};
  MemberEvent<ServerCall, &ServerCall::OnWritten> written_{this};
  MemberEvent<ServerCall, &ServerCall::OnDone> done_{this};
  MemberEvent<ServerCall, &ServerCall::OnFinished> finished_{this};
};

}  // namespace decree::rpc
