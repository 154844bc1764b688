#pragma once
// What the readers of the import formats share: the options, the input, and where records and warnings go.

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "kv/limits.h"
#include "rpc/common/text/text_reader.h"

namespace decree::rpc::cli {

// Each byte may be written as \xHH.
inline constexpr size_t kLineBytesMax = 4 * (kv::kKeyBytesMax + kv::kValueBytesMax) + 1;

// An option that is empty is detected.
struct ImportOptions {
  std::string format;  // tsv, csv, json, etcd or consul
  std::string encoding;
  std::string separator;  // one byte
  std::optional<bool> has_header;
  std::optional<bool> is_quoted;
  std::string extra_columns;  // keep or drop
};

struct ImportSink {
  std::function<Status(std::string key, std::string value)> add;
  std::function<void(const std::string& text)> warn;
};

struct ImportInput {
  TextReader text;
  ImportOptions options;
  ImportSink sink;
  const char* unit = "line";
  // The line or record in hand, from 1; at the end, one more than there are.
  uint64_t position = 1;
  std::set<std::string> warned = {};

  Status Add(std::string key, std::string value) const {
    RETURN_IF_ERROR(kv::CheckKey(key));
    RETURN_IF_ERROR(kv::CheckValue(value));
    return sink.add(std::move(key), std::move(value));
  }
  void WarnOnce(const std::string& text) {
    if (warned.insert(text).second) sink.warn(StrCat(unit, " ", position, ": ", text));
  }
};

// Such lines may precede JSON.
inline bool IsJsonComment(const std::string& line) { return line.starts_with('#') || line.starts_with("//"); }

// Each reads to the end or to the first error, whose place is `input.position`.
Status ReadPlainRows(ImportInput& input);
Status ReadQuotedRows(ImportInput& input);
Status ReadJsonRecords(ImportInput& input);

}  // namespace decree::rpc::cli
