#pragma once
// Converts the JSON body of a gateway request to protobuf messages.

#include <deque>
#include <memory>
#include <string>
#include <string_view>

#include <google/protobuf/message.h>

#include "paxos/base/status.h"

namespace decree::rpc {

std::unique_ptr<google::protobuf::Message> NewMessage(const google::protobuf::Descriptor* type);

// Returns the serialized messages. A stream's body may hold several, and an empty body stands for one empty message.
// Errors are kInvalidArgument, and may quote the body.
StatusOr<std::deque<std::string>> ParseJsonBody(std::string_view body, const google::protobuf::Descriptor& type);

}  // namespace decree::rpc
