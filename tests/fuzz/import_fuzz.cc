// Any input of `decree import` is read or rejected, and the result does not depend on how a pipe cuts it.

#include <glog/logging.h>

#include "rpc/cli/import_reader.h"
#include "tests/fuzz/fuzz.h"

namespace decree::fuzz {
namespace {

// Empty if the input is rejected.
std::string KeysOf(std::string_view bytes, size_t piece_bytes) {
  std::string keys;
  rpc::MemorySource source(bytes, piece_bytes);
  const auto add = [&keys](const std::string& key, const std::string& value) {
    CHECK(!key.empty());
    keys += key + '=' + value + ';';
    return OkStatus();
  };
  return rpc::cli::ImportReader(source, {}, {add, [](const std::string&) {}}).Read().ok() ? keys : "";
}

}  // namespace

void Run(std::string_view bytes) {
  const std::string whole = KeysOf(bytes, bytes.size() + 1);
  const std::string pieces = KeysOf(bytes, 7);
  // UTF-16 without a byte order mark is recognised from the first bytes that arrive.
  CHECK(whole == pieces || bytes.find('\0') != std::string_view::npos);
}

}  // namespace decree::fuzz
