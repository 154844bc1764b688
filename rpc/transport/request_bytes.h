#pragma once
// Parses messages that others have sent. A few bytes can make a message take a lot of memory: an empty submessage, or
// an unknown field, takes two bytes on the wire and sixteen to a hundred in memory. So the number of fields is limited.

#include <string_view>

#include <google/protobuf/io/zero_copy_stream.h>
#include <google/protobuf/message.h>

namespace decree::rpc {

// The most fields of a client's request, submessages included. Our own clients send about a dozen.
inline constexpr int kRequestFieldsMax = 64;
// The same for a transaction. The largest that makes sense has about 4,500.
inline constexpr int kTransactionFieldsMax = kRequestFieldsMax + 8192;

// Whether the bytes are a message of this type with at most `fields_max` fields, submessages included. False if they
// are malformed or have groups.
bool HasFieldsWithin(int fields_max, const google::protobuf::Descriptor& type,
                     google::protobuf::io::ZeroCopyInputStream& bytes);

// Parses the bytes. False if they are no such message, or have more fields than they may; `request` is then incomplete.
bool ParseRequest(std::string_view bytes, google::protobuf::Message& request, int fields_max = kRequestFieldsMax);

}  // namespace decree::rpc
