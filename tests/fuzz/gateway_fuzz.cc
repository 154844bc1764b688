// Any body of a gateway request becomes messages, or is rejected as invalid.

#include <glog/logging.h>

#include "etcd/rpc.pb.h"
#include "rpc/api/http/json_body.h"
#include "tests/fuzz/fuzz.h"

namespace decree::fuzz {

void Run(std::string_view bytes) {
  for (const auto* const type : {etcdserverpb::TxnRequest::descriptor(), etcdserverpb::WatchRequest::descriptor()}) {
    const StatusOr<std::deque<std::string>> messages = rpc::ParseJsonBody(bytes, *type);
    CHECK(messages.ok() ? !messages->empty() : absl::IsInvalidArgument(messages.status())) << messages.status();
  }
}

}  // namespace decree::fuzz
