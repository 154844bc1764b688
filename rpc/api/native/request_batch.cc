#include "rpc/api/native/request_batch.h"

#include <utility>

#include <google/protobuf/wire_format_lite.h>

#include "rpc/transport/request_bytes.h"

namespace decree::rpc {
namespace {

using google::protobuf::internal::WireFormatLite;

constexpr uint32_t kRequestTag =
    WireFormatLite::MakeTag(v1::RequestBatch::kRequestsFieldNumber, WireFormatLite::WIRETYPE_LENGTH_DELIMITED);

bool ParsePipelined(std::string_view bytes, v1::PipelinedRequest& request) {
  return ParseRequest(bytes, request) || (ParseRequest(bytes, request, kTransactionFieldsMax) && request.has_txn());
}

}  // namespace

RequestBatch::RequestBatch(std::shared_ptr<Stream> stream, size_t bytes)
    : stream_(std::move(stream)), bytes_(bytes), input_(stream_.get()) {
  Advance();
}

bool RequestBatch::TakeNext(v1::PipelinedRequest& request) {
  const bool is_request = Parse(static_cast<int>(*next_bytes_), request);
  next_bytes_.reset();
  is_broken_ = !is_request;
  if (is_request) Advance();
  return is_request;
}

bool RequestBatch::Parse(int bytes, v1::PipelinedRequest& request) {
  const void* piece = nullptr;
  int size = 0;
  if (!input_.GetDirectBufferPointer(&piece, &size) || size < bytes) {
    return input_.ReadString(&joined_, bytes) && ParsePipelined(joined_, request);
  }
  return ParsePipelined({static_cast<const char*>(piece), static_cast<size_t>(bytes)}, request) && input_.Skip(bytes);
}

void RequestBatch::Advance() {
  while (const uint32_t tag = input_.ReadTag()) {
    if (tag != kRequestTag) {
      // A later version of the protocol may have added the field.
      if (WireFormatLite::SkipField(&input_, tag)) continue;
      is_broken_ = true;
      return;
    }
    uint32_t size = 0;
    is_broken_ = !input_.ReadVarint32(&size) || size > bytes_ - static_cast<size_t>(input_.CurrentPosition());
    if (!is_broken_) next_bytes_ = size;
    return;
  }
  is_broken_ = !input_.ConsumedEntireMessage();
}

}  // namespace decree::rpc
