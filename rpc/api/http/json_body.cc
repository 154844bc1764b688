#include "rpc/api/http/json_body.h"

#include <algorithm>
#include <sstream>

#include <google/protobuf/util/json_util.h>
#include <nlohmann/json.hpp>

#include "rpc/transport/request_bytes.h"

namespace decree::rpc {

std::unique_ptr<google::protobuf::Message> NewMessage(const google::protobuf::Descriptor* type) {
  return std::unique_ptr<google::protobuf::Message>(
      google::protobuf::MessageFactory::generated_factory()->GetPrototype(type)->New());
}

StatusOr<std::deque<std::string>> ParseJsonBody(std::string_view body, const google::protobuf::Descriptor& type) {
  const auto is_separator = [](char c) { return c == '{' || c == '[' || c == ','; };
  if (std::ranges::count_if(body, is_separator) > ptrdiff_t{2} * kTransactionFieldsMax)
    return absl::InvalidArgumentError("the body has too many fields");
  google::protobuf::util::JsonParseOptions options;
  options.ignore_unknown_fields = true;
  std::deque<std::string> messages;
  const std::string_view text = body.substr(body.starts_with("\xef\xbb\xbf") ? 3 : 0);
  for (std::istringstream input{std::string(text)}; (input >> std::ws).good();) {
    const size_t first = input.tellg();
    // This parser only finds the message's end.
    try {
      nlohmann::json ignored;
      input >> ignored;
    } catch (const nlohmann::json::exception& error) {
      return absl::InvalidArgumentError(StrCat("the body is not JSON: ", error.what()));
    }
    const auto message = NewMessage(&type);
    const std::string json(text.substr(first, static_cast<size_t>(input.tellg()) - first));
    if (const auto status = google::protobuf::util::JsonStringToMessage(json, message.get(), options); !status.ok()) {
      return absl::InvalidArgumentError(StrCat("the body is not a valid ", type.name(),
                                               " (keys and values are base64): ", std::string(status.message())));
    }
    messages.push_back(message->SerializeAsString());
  }
  if (messages.empty()) messages.emplace_back();
  return messages;
}

}  // namespace decree::rpc
