#pragma once
// Sources that decompress or transcode another one. Each starts with `read`, the bytes already taken from `source`,
// which must outlive it. Malformed input is kInvalidArgument.

#include <memory>
#include <string>

#include "rpc/common/text/byte_source.h"

namespace decree::rpc {

// Rejects input that expands far more than text does.
std::unique_ptr<ByteSource> Gunzip(ByteSource& source, std::string read);
// `encoding` is a name that iconv knows.
StatusOr<std::unique_ptr<ByteSource>> ToUtf8(ByteSource& source, std::string read, const std::string& encoding);

}  // namespace decree::rpc
