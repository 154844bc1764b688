#pragma once
// One message on its way between the event loop and a front, either as bytes or as an object.

#include <memory>
#include <utility>

#include <google/protobuf/message.h>
#include <grpcpp/support/byte_buffer.h>

namespace decree::rpc {

struct Payload {
  Payload() = default;
  explicit Payload(const grpc::ByteBuffer& encoded) : bytes(encoded) {}
  // gRPC's buffer has no move operations.
  Payload(Payload&& other) noexcept : message(std::move(other.message)) { bytes.Swap(&other.bytes); }
  Payload& operator=(Payload&& other) noexcept {
    bytes.Swap(&other.bytes);
    message.swap(other.message);
    return *this;
  }

  // Takes the contents of `source`, and leaves it empty.
  template <typename Message>
  static Payload Take(Message& source) {
    auto taken = std::make_unique<Message>();
    taken->Swap(&source);
    Payload payload;
    payload.message = std::move(taken);
    return payload;
  }
  static Payload Encode(const google::protobuf::Message& source);

  // Replaces the object, if there is one, with its bytes.
  const grpc::ByteBuffer& Encoded();

  grpc::ByteBuffer bytes;  // unused while there is an object
  std::unique_ptr<google::protobuf::Message> message;
};

// Parses a client's request like `ParseRequest`, and leaves `bytes` as they are.
bool ParseRequest(grpc::ByteBuffer& bytes, google::protobuf::Message& request, int fields_max);

}  // namespace decree::rpc
