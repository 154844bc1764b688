#include "rpc/cli/import_reader.h"

#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "rpc/cli/export_file.h"
#include "rpc/client/errors.h"

namespace decree::rpc::cli {
namespace {

bool StartsJson(const std::string& row) {
  std::string start = row.substr(0, 4096);
  std::erase_if(start, absl::ascii_isspace);
  return start == "{" || start == "[" || start == "[]" || start == "{}" || start.starts_with("{\"") ||
         start.starts_with("[{") || start.starts_with("[[") || start.starts_with("[\"");
}

// The row has no tab after a key. Returns a tab if it has no other separator either.
StatusOr<std::string> DetectSeparator(std::string_view row) {
  std::string found;
  bool is_quoted = false;
  for (size_t at = 0; at < row.size(); ++at) {
    if (row[at] == '"') is_quoted = !is_quoted;
    if (is_quoted || (row[at] != ',' && row[at] != ';')) continue;
    if (found.empty() && at > 0 && row[at - 1] == '"' && row.starts_with('"')) return std::string(1, row[at]);
    if (found.find(row[at]) == std::string::npos) found += row[at];
  }
  if (found.size() < 2) return found.empty() ? "\t" : found;
  return absl::InvalidArgumentError("the line has both commas and semicolons; give --separator , or --separator ';'");
}

}  // namespace

ImportReader::ImportReader(ByteSource& source, const ImportOptions& options, ImportSink sink)
    : input_{.text = TextReader(source, kLineBytesMax, options.encoding), .options = options, .sink = std::move(sink)} {
}

StatusOr<std::string> ImportReader::PeekFirstRow() {
  std::vector<TextLine> lines;
  std::string row;
  // An input with more comments than this is taken as KEY<TAB>VALUE lines.
  for (size_t bytes = 0; row.empty() && bytes < kLineBytesMax;) {
    input_.position = input_.text.next_number();
    ASSIGN_OR_RETURN(std::optional<TextLine> line, input_.text.Next());
    if (!line.has_value()) break;
    // Excel's way to name the separator.
    if (line->text.size() == 5 && line->text.starts_with("sep=") && line->text[4] != '\t') {
      if (input_.options.separator.empty()) input_.options.separator = line->text.substr(4);
      line->text.clear();
    }
    // Without a separator, this cannot be a table's row.
    const bool is_comment = IsJsonComment(line->text) && line->text.find_first_of("\t,;") == std::string::npos;
    if (!IsRemark(line->text) && !is_comment && !absl::StripAsciiWhitespace(line->text).empty()) row = line->text;
    bytes += line->text.size() + sizeof(TextLine);
    lines.push_back(*std::move(line));
  }
  input_.text.Unread(std::move(lines));
  return row;
}

Status ImportReader::ReadAnyFormat() {
  ImportOptions& options = input_.options;
  if (!options.format.empty() && options.format != "tsv" && options.format != "csv") return ReadJsonRecords(input_);
  ASSIGN_OR_RETURN(const std::string row, PeekFirstRow());
  const size_t tab = row.find('\t');
  const bool is_open = options.format.empty() && options.separator.empty();
  if (options.format == "tsv" || (is_open && tab != std::string::npos && tab != 0)) options.separator = "\t";
  if (is_open && options.separator.empty() && StartsJson(row)) return ReadJsonRecords(input_);
  if (options.separator.empty()) {
    ASSIGN_OR_RETURN(options.separator, DetectSeparator(row));
    if (is_open && options.separator != "\t" && row.find('=') < row.find(options.separator))
      input_.WarnOnce(StrCat("the line looks like NAME=VALUE, but is split at \"", options.separator,
                             "\"; --separator chooses where to split"));
    if (options.format == "csv" && options.separator == "\t" && tab == std::string::npos) options.separator = ",";
  }
  const bool is_csv = options.format == "csv" || options.separator != "\t";
  return options.is_quoted.value_or(is_csv) ? ReadQuotedRows(input_) : ReadPlainRows(input_);
}

Status ImportReader::Read() {
  const Status status = ReadAnyFormat();
  if (status.ok() || absl::IsDataLoss(status) || absl::IsCancelled(status)) return status;
  return Reworded(status, StrCat(unit(), " ", position(), ": ", status.message()));
}

}  // namespace decree::rpc::cli
