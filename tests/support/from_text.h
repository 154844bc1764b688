#pragma once
// Messages written in Protobuf's text format.

#include <string>

#include <glog/logging.h>
#include <google/protobuf/text_format.h>

namespace decree {

template <typename Message>
Message FromText(const std::string& text) {
  Message message;
  CHECK(google::protobuf::TextFormat::ParseFromString(text, &message)) << text;
  return message;
}

}  // namespace decree
