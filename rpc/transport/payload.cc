#include "rpc/transport/payload.h"

#include <string>
#include <string_view>

#include <glog/logging.h>
#include <grpcpp/impl/codegen/proto_utils.h>

#include "rpc/transport/request_bytes.h"

namespace decree::rpc {

using google::protobuf::Message;

Payload Payload::Encode(const Message& source) {
  Payload payload;
  bool is_own = false;
  CHECK(grpc::SerializationTraits<Message>::Serialize(source, &payload.bytes, &is_own).ok());
  return payload;
}

const grpc::ByteBuffer& Payload::Encoded() {
  if (message != nullptr) *this = Encode(*message);
  return bytes;
}

// Keeps no slice of its own: gRPC 1.51 crashes if other code releases the last reference to a slice while a connection
// waits for memory of the same quota.
bool ParseRequest(grpc::ByteBuffer& bytes, Message& request, int fields_max) {
  const size_t length = bytes.Length();
  grpc::ProtoBufferReader pieces(&bytes);
  std::string joined;
  const void* data = nullptr;
  for (int size = 0; pieces.Next(&data, &size);) {
    const std::string_view piece(static_cast<const char*>(data), static_cast<size_t>(size));
    if (piece.size() == length) return ParseRequest(piece, request, fields_max);
    joined.reserve(length);
    joined.append(piece);
  }
  return ParseRequest(joined, request, fields_max);
}

}  // namespace decree::rpc
