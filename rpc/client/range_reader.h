#pragma once
// Reads a range of any size, page by page, all as of one revision.
//
// The first page is an ordinary request, and fixes the revision. The others are streamed, by any node that has that
// revision, as fast as they are taken. If a stream breaks off or stalls, the reader goes on at another node.
//
// For one thread at a time. It blocks, and must not be used in callbacks.

#include <cstddef>
#include <memory>
#include <optional>

#include "decree/v1/kv.pb.h"
#include "paxos/base/status.h"
#include "rpc/client/client.h"

namespace decree::rpc {

class RangeReader {
 public:
  // The `limit` of `range` is for all pages together. `client` must outlive this object.
  RangeReader(Client& client, v1::RangeRequest range);
  ~RangeReader();

  // Waits for the next page; nothing after the last. A stream is given the client's `attempt_timeout` for a page, and
  // then a request its `timeout`. After an error it may be called again.
  StatusOr<std::optional<v1::RangeResponse>> Next();

 private:
  class Stream;

  StatusOr<v1::RangeResponse> ReadPage();

  Client& client_;
  v1::RangeRequest rest_;  // what has not been read
  bool is_done_ = false;
  size_t streams_ = 0;  // how many were begun
  std::unique_ptr<Stream> stream_;
};

}  // namespace decree::rpc
