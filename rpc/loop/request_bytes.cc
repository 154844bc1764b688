#include "rpc/loop/request_bytes.h"

#include <cstdint>
#include <memory>
#include <utility>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format.h>

#include "decree/v1/kv.pb.h"
#include "paxos/base/status.h"

namespace decree::rpc {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::internal::WireFormatLite;
using google::protobuf::io::CodedInputStream;

// Shorter messages cannot have too many fields.
constexpr size_t kFewBytes = 2 * kRequestFieldsMax;

struct Allowance {
  int fields = 0;
  int for_transaction = 0;  // added where the first begins
};

// Subtracts the fields of a message from `left`. False if there are more, or if the message is malformed or has groups,
// which would count as one field whatever they contain.
bool CountFields(const Descriptor& type, CodedInputStream& input, Allowance& left) {
  if (&type == v1::TxnRequest::descriptor()) left.fields += std::exchange(left.for_transaction, 0);
  while (const uint32_t tag = input.ReadTag()) {
    if (--left.fields < 0) return false;
    const auto wire_type = WireFormatLite::GetTagWireType(tag);
    if (wire_type == WireFormatLite::WIRETYPE_START_GROUP) return false;
    const FieldDescriptor* const field = wire_type == WireFormatLite::WIRETYPE_LENGTH_DELIMITED
                                             ? type.FindFieldByNumber(WireFormatLite::GetTagFieldNumber(tag))
                                             : nullptr;
    if (field == nullptr || field->cpp_type() != FieldDescriptor::CPPTYPE_MESSAGE) {
      if (!WireFormatLite::SkipField(&input, tag)) return false;
      continue;
    }
    uint32_t size = 0;
    if (!input.ReadVarint32(&size)) return false;
    const int outside = input.BytesUntilLimit();
    if (outside >= 0 && size > static_cast<uint32_t>(outside)) return false;
    const CodedInputStream::Limit outer = input.PushLimit(static_cast<int>(size));
    if (!input.IncrementRecursionDepth() || !CountFields(*field->message_type(), input, left)) return false;
    input.DecrementRecursionDepth();
    input.PopLimit(outer);
  }
  return true;
}

}  // namespace

bool HasFieldsWithin(int fields_max, const Descriptor& type, google::protobuf::io::ZeroCopyInputStream& bytes) {
  CodedInputStream input(&bytes);
  Allowance left{.fields = fields_max};
  return CountFields(type, input, left);
}

bool ParseRequest(std::string_view bytes, google::protobuf::Message& request) {
  if (bytes.size() > kFewBytes) {
    CodedInputStream input(reinterpret_cast<const uint8_t*>(bytes.data()), static_cast<int>(bytes.size()));
    Allowance left{.fields = kRequestFieldsMax, .for_transaction = kTransactionFieldsMax};
    if (!CountFields(*request.GetDescriptor(), input, left)) return false;
  }
  if (request.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return true;
  // A submessage that claims to extend past the end may have allocated as much as it claims.
  const std::unique_ptr<google::protobuf::Message> empty(request.New());
  request.GetReflection()->Swap(&request, empty.get());
  return false;
}

std::string UnreadableRequest(const std::string& name, size_t bytes_max) {
  const bool is_transaction = name == v1::TxnRequest::descriptor()->full_name();
  return StrCat("what was sent is no ", name, " of at most ",
                kRequestFieldsMax + (is_transaction ? kTransactionFieldsMax : 0), " fields and ", bytes_max, " bytes",
                is_transaction ? ", or it is nested far too deeply" : "");
}

}  // namespace decree::rpc
