#include "rpc/cli/import_reader.h"

#include "kv/limits.h"
#include "rpc/cli/commands.h"
#include "rpc/cli/export_file.h"
#include "rpc/cli/line_format.h"
#include "rpc/client/errors.h"

namespace decree::rpc::cli {
namespace {

// Each byte may be written as \xHH.
constexpr size_t kLineBytesMax = 4 * (kv::kKeyBytesMax + kv::kValueBytesMax) + 1;

}  // namespace

ImportReader::ImportReader(std::istream& in) : in_(in), buffer_(kLineBytesMax + 1, '\0') {}

bool ImportReader::ReadLine(std::string& text) {
  ++line_;
  in_.getline(buffer_.data(), static_cast<std::streamsize>(buffer_.size()));
  const auto count = static_cast<size_t>(in_.gcount());
  // The line end was read too, unless the input, or the room, ended first.
  text.assign(buffer_, 0, in_.eof() || in_.fail() ? count : count - 1);
  return !in_.fail();
}

StatusOr<std::optional<ImportReader::KeyAndValue>> ImportReader::Next() {
  std::string text;
  while (ReadLine(text)) {
    bytes_ += text.size() + 1;
    if (IsRemark(text)) {
      ReadRemark(text);
      continue;
    }
    ++keys_;
    StatusOr<KeyAndValue> parsed = Parse(text);
    if (parsed.ok()) return std::optional(*std::move(parsed));
    return Reworded(parsed.status(), StrCat("line ", line_, ": ", parsed.status().message()));
  }
  if (text.size() == kLineBytesMax) {
    return absl::InvalidArgumentError(StrCat("line ", line_, ": it has more bytes than any key and value can have"));
  }
  if (in_.bad() || !CheckStandardInput().ok()) {
    return absl::UnavailableError(StrCat("line ", line_, ": cannot be read"));
  }
  RETURN_IF_ERROR(CheckComplete());
  return std::nullopt;
}

StatusOr<ImportReader::KeyAndValue> ImportReader::Parse(const std::string& text) const {
  if (line_ == 1 && text.starts_with("\xef\xbb\xbf")) {
    return absl::InvalidArgumentError(
        "it begins with a byte order mark; remove it, or write it as \\xef\\xbb\\xbf if the key has it");
  }
  // `export` writes \x0d for this byte, so it comes from an editor, and is hardly meant to be part of the value.
  if (text.ends_with('\r')) {
    return absl::InvalidArgumentError(
        "it ends in CR LF, as files of Windows do; remove the CR, or write it as \\x0d if the value has it");
  }
  if (text.starts_with("{\"") && text.find('\t') == std::string::npos) {
    return absl::InvalidArgumentError("it is JSON, and not of the form KEY<TAB>VALUE; export without --json");
  }
  ASSIGN_OR_RETURN(KeyAndValue parsed, ParseLine(text));
  RETURN_IF_ERROR(kv::CheckKey(parsed.first));
  RETURN_IF_ERROR(kv::CheckValue(parsed.second));
  return parsed;
}

void ImportReader::ReadRemark(const std::string& text) {
  has_header_ = has_header_ || ParseHeaderLine(text).has_value();
  if (const auto keys = ParseEndLine(text); keys.has_value()) keys_at_end_ = keys;
}

Status ImportReader::CheckComplete() const {
  if (!has_header_ || keys_at_end_ == keys_) return OkStatus();
  return absl::DataLossError(keys_at_end_.has_value()
                                 ? StrCat("this export had ", *keys_at_end_, " keys, and the file has ", keys_,
                                          "; if you have edited it, remove its first line")
                                 : StrCat("this export has no last line \"", EndLine(keys_), "\": it was cut off"));
}

}  // namespace decree::rpc::cli
