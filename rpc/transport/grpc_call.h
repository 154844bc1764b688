#pragma once
// The half of a call that lives on its `Front`: gRPC's objects and operations. `ServerCall` is the loop's half.
//
// With a front thread, each message would cost a round trip between the threads. The call therefore reads a bounded
// amount ahead, and takes several messages to write at once.
//
// For the front's thread, except where it says otherwise.

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include <grpcpp/generic/async_generic_service.h>

#include "rpc/transport/front.h"
#include "rpc/transport/method.h"
#include "rpc/transport/payload.h"

namespace decree::rpc {

class CallSource;

// The metadata in which the JSON gateway passes on its client's address, certificate name and token. Only calls from
// within the process may set it.
inline constexpr char kGatewayCallerKey[] = "decree-gateway-caller";
inline constexpr char kGatewayUserKey[] = "decree-gateway-user-bin";
inline constexpr char kGatewayTokenKey[] = "decree-gateway-token-bin";

class GrpcCall {
 public:
  // A request up to this size may be read and parsed before the loop asks for it.
  static constexpr size_t kSmallBytes = 8 << 10;

  struct Received {
    Payload payload;
    size_t bytes = 0;       // on the wire
    bool is_end = false;    // There is no message, and none will follow.
    bool has_more = false;  // The next one comes without another `Read`.
  };

  // Called on the loop's thread.
  class Owner {
   public:
    virtual void OnReceived(Received received) = 0;
    // `ok` is false if the caller has gone.
    virtual void OnWritten(bool ok) = 0;
    // The call has ended, and gRPC is still finishing its operations.
    virtual void OnEnded() = 0;
    // Nothing follows, and the call may be destroyed.
    virtual void OnGone() = 0;

   protected:
    ~Owner() = default;
  };

  // Waits for a call. The new object then goes to `source`, which must outlive it.
  static void Await(CallSource& source, grpc::AsyncGenericService& service);
  // `method` is null if the port has no such method.
  void Bind(Owner& owner, const Method* method) {
    owner_ = &owner;
    method_ = method;
  }

  // These do not change after the call's arrival, so the loop may read them.
  const std::string& path() const { return context_.method(); }
  const std::string& caller() const { return caller_; }
  bool is_from_gateway() const { return is_from_gateway_; }
  Time arrived_at() const { return arrived_at_; }
  Time deadline() const { return deadline_; }
  // Empty if there is none. The loop alone calls these after the call's arrival.
  std::string Metadata(const char* key) const;
  std::string AuthProperty(const char* name) const;

  // These do nothing once the call has ended. One `Read` and one `Write` may be in progress.
  void Read();
  // Reads the first message before the loop has asked for it.
  void ReadEarly();
  void Write(std::vector<Payload> messages);
  // Discards the messages that gRPC has not been given yet. `detail` is a serialized ErrorDetail.
  void Finish(const grpc::Status& status, const std::optional<std::string>& detail);
  void WriteAndFinish(Payload message);
  void Cancel() { context_.TryCancel(); }

 private:
  explicit GrpcCall(CallSource& source);

  void OnArrived(bool ok);
  void OnRead(bool ok);
  void OnWritten(bool ok);
  void OnFinished(bool ok);
  void OnDone(bool ok);
  Time FindDeadline() const;
  void Parse(Received& received) const;
  void WriteNext();
  void GoIfDone();
  void* Tag(Event& event);

  CallSource& source_;
  Front& front_;
  Owner* owner_ = nullptr;
  const Method* method_ = nullptr;
  grpc::GenericServerContext context_;
  grpc::GenericServerAsyncReaderWriter stream_{&context_};
  std::string caller_;
  bool is_from_gateway_ = false;
  Time arrived_at_;
  Time deadline_ = kTimeNever;

  grpc::ByteBuffer incoming_;
  size_t read_ahead_bytes_ = 0;  // that may still be read without another `Read`
  bool has_read_ = false;
  bool is_read_early_ = false;
  std::vector<Payload> outgoing_;
  size_t next_outgoing_ = 0;
  bool has_written_ = false;
  bool is_ending_ = false;
  int operations_ = 0;  // that gRPC has not completed; the notification of the call's end is one

  MemberEvent<GrpcCall, &GrpcCall::OnArrived> arrived_{this};
  MemberEvent<GrpcCall, &GrpcCall::OnRead> read_{this};
  MemberEvent<GrpcCall, &GrpcCall::OnWritten> written_{this};
  MemberEvent<GrpcCall, &GrpcCall::OnFinished> finished_{this};
  MemberEvent<GrpcCall, &GrpcCall::OnDone> done_{this};
};

}  // namespace decree::rpc
