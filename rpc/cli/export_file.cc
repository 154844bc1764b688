#include "rpc/cli/export_file.h"

#include <charconv>
#include <filesystem>
#include <fstream>
#include <utility>

#include "absl/strings/str_replace.h"

#include "rpc/cli/line_format.h"

namespace decree::rpc::cli {
namespace {

constexpr std::string_view kRevisionMark = "# decree export of revision ";
constexpr std::string_view kEpochMark = ", epoch ";
constexpr std::string_view kClusterMark = ", cluster ";
constexpr std::string_view kClusterIdMark = ", id ";
constexpr std::string_view kPrefixMark = ", prefix ";
constexpr std::string_view kEndMark = "# end of export, keys: ";

// Removes `mark` from the front; false if it is not there.
bool Take(std::string_view mark, std::string_view& text) {
  if (!text.starts_with(mark)) return false;
  text.remove_prefix(mark.size());
  return true;
}

bool Take(uint64_t& number, std::string_view& text) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc()) return false;
  text.remove_prefix(static_cast<size_t>(end - text.data()));
  return true;
}

// Takes all up to the next comma.
bool TakeName(std::string& name, std::string_view& text) {
  const std::string_view escaped = text.substr(0, text.find(','));
  text.remove_prefix(escaped.size());
  StatusOr<std::string> unescaped = Unescape(escaped);
  if (unescaped.ok()) name = *std::move(unescaped);
  return unescaped.ok();
}

std::string EscapeWithCommas(std::string_view name) { return absl::StrReplaceAll(Escape(name), {{",", "\\x2c"}}); }

}  // namespace

// ---- Lines ----

bool IsRemark(std::string_view line) {
  return line.empty() || (line.starts_with('#') && line.find('\t') == std::string_view::npos);
}

std::string HeaderLine(const ExportHeader& header) {
  return StrCat(std::string(kRevisionMark), header.revision, std::string(kEpochMark), header.store_epoch,
                std::string(kClusterMark), EscapeWithCommas(header.cluster), std::string(kClusterIdMark),
                header.cluster_id, std::string(kPrefixMark), Escape(header.prefix));
}

std::optional<ExportHeader> ParseHeaderLine(std::string_view line) {
  ExportHeader header;
  if (!Take(kRevisionMark, line) || !Take(header.revision, line) || !Take(kEpochMark, line) ||
      !Take(header.store_epoch, line) || !Take(kClusterMark, line) || !TakeName(header.cluster, line) ||
      !Take(kClusterIdMark, line) || !Take(header.cluster_id, line) || !Take(kPrefixMark, line)) {
    return std::nullopt;
  }
  StatusOr<std::string> prefix = Unescape(line);
  if (!prefix.ok()) return std::nullopt;
  header.prefix = *std::move(prefix);
  return header;
}

std::string EndLine(uint64_t keys) { return StrCat(std::string(kEndMark), keys); }

std::optional<uint64_t> ParseEndLine(std::string_view line) {
  uint64_t keys = 0;
  if (!Take(kEndMark, line) || !Take(keys, line) || !line.empty()) return std::nullopt;
  return keys;
}

// ---- Reading what is left ----

StatusOr<std::optional<PartialExport>> ReadPartialExport(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  std::error_code absent;
  if (std::filesystem::file_size(path, absent) == 0 || absent) return std::nullopt;
  PartialExport found;
  std::string line;
  std::optional<ExportHeader> header;
  // A last line without a line end is incomplete.
  if (std::getline(file, line) && !file.eof()) header = ParseHeaderLine(line);
  if (!header.has_value()) {
    return absl::FailedPreconditionError(StrCat(path, " exists, but is not a partial export; remove it"));
  }
  found.header = *std::move(header);
  found.bytes = line.size() + 1;
  while (std::getline(file, line) && !file.eof()) {
    if (ParseEndLine(line).has_value()) {
      found.is_whole = true;
    } else {
      if (const auto parsed = ParseLine(line); !parsed.ok()) {
        return absl::FailedPreconditionError(
            StrCat(path, ", line ", found.keys + 2, ": ", parsed.status().message(), "; remove that file"));
      }
      ++found.keys;
      found.last_line = line;
    }
    found.bytes += line.size() + 1;
  }
  return found;
}

}  // namespace decree::rpc::cli
