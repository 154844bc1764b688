#pragma once
// The requests of one pipeline message. They stay serialised until each one's turn comes: a message of 4 MiB may hold
// two million requests, which would take a hundred times as much memory when parsed.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream.h>

#include "decree/v1/kv.pb.h"

namespace decree::rpc {

class RequestBatch {
 public:
  using Stream = google::protobuf::io::ZeroCopyInputStream;

  // `stream` should have a decree.v1.RequestBatch of `bytes`, but is not trusted.
  RequestBatch(std::shared_ptr<Stream> stream, size_t bytes);

  // Whether all requests were taken.
  bool empty() const { return !next_bytes_.has_value() && !is_broken_; }
  // Whether the next bytes are no request.
  bool is_broken() const { return is_broken_; }
  // The size of the next request, which must exist.
  size_t next_bytes() const { return *next_bytes_; }
  // Takes the next request. False if it cannot be parsed.
  bool TakeNext(v1::PipelinedRequest& request);

 private:
  // Reads on to the next request.
  void Advance();
  bool Parse(int bytes, v1::PipelinedRequest& request);

  const std::shared_ptr<Stream> stream_;
  const size_t bytes_;
  google::protobuf::io::CodedInputStream input_;
  std::optional<uint32_t> next_bytes_;
  bool is_broken_ = false;
  std::string joined_;  // a request that lies in several pieces of memory
};

}  // namespace decree::rpc
