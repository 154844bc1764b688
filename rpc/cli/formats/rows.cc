// Reads tables: Decree's own KEY<TAB>VALUE lines, and CSV.

#include <csv.h>

#include <algorithm>
#include <string_view>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/ascii.h"
#include "rpc/cli/export_file.h"
#include "rpc/cli/formats/records.h"
#include "rpc/cli/line_format.h"

namespace decree::rpc::cli {
namespace {

constexpr uint64_t kTitleRowsMax = 8;
constexpr size_t kColumnsMax = 16'384;
constexpr char kNoEscapesFlags[] = "--format csv --separator '\\t' keeps backslashes";
constexpr char kRowTooLong[] = "the record exceeds the size limits of a key and a value";
constexpr char kExtraColumnFlags[] =
    "--extra-columns drop ignores them, and --extra-columns keep adds them to the value";

bool IsBlank(std::string_view text) { return text.find_first_not_of(" \t\r\f\v\x1a") == std::string_view::npos; }

bool IsCsvComment(std::string_view line, char separator) {
  return line.starts_with("# ") || (line.starts_with('#') && line.find(separator) == std::string_view::npos);
}

bool IsColumnName(std::string_view text, std::initializer_list<std::string_view> names) {
  std::string name = absl::AsciiStrToLower(std::string(text.substr(0, 16)));
  std::erase_if(name, [](char byte) { return byte == '"' || byte == ' '; });
  return std::ranges::find(names, name) != names.end();
}

// Such as "Parameter" or "Default value".
bool IsCapitalized(std::string_view text) {
  const auto is_letter = [](char byte) {
    return absl::ascii_isalpha(byte) || byte == ' ' || !absl::ascii_isascii(byte);
  };
  return text.size() > 1 && absl::ascii_isupper(text.front()) && std::ranges::all_of(text, is_letter);
}

// Such as C:\new, which an export would write as C:\\new.
bool HasWindowsPath(std::string_view text) {
  const size_t colon = text.find(":\\");
  return colon != std::string_view::npos && colon > 0 && absl::ascii_isalpha(text[colon - 1]) &&
         (colon == 1 || !absl::ascii_isalnum(text[colon - 2])) && !text.substr(colon).starts_with(":\\\\");
}

StatusOr<std::string> UnescapeField(std::string_view text) {
  StatusOr<std::string> bytes = Unescape(text);
  return bytes.ok() ? bytes : absl::InvalidArgumentError(StrCat(bytes.status().message(), "; ", kNoEscapesFlags));
}

// Applies the rules for headers, extra columns and encodings to the rows of a table.
class Table {
 public:
  // A table `is_literal` if it is in Decree's own format, where every line is valid as it stands and doubts are only
  // warnings.
  Table(ImportInput& input, bool is_literal) : input_(input), is_literal_(is_literal) {}

  // `extra` is the rest of the row, with its separators.
  Status Add(std::string key, std::string value, std::string_view extra) {
    if (++rows_ == 1 && IsHeader(key, value)) return OkStatus();
    if (rows_ <= kTitleRowsMax && !input_.options.has_header.has_value()) WarnOfLayout(key, value);
    const std::string& choice = input_.options.extra_columns;
    if (choice.empty() && !extra.empty() && is_literal_) {
      input_.WarnOnce(StrCat("there are extra columns, which become part of the value; ", kExtraColumnFlags));
    } else if (choice.empty() && extra.find_first_not_of(input_.options.separator) != std::string_view::npos) {
      return absl::InvalidArgumentError(StrCat("there are more than two columns; ", kExtraColumnFlags));
    }
    if (choice.empty() ? is_literal_ : choice == "keep") value += extra;
    if (is_literal_) {
      ASSIGN_OR_RETURN(key, UnescapeField(key));
      ASSIGN_OR_RETURN(value, UnescapeField(value));
    }
    return input_.Add(std::move(key), std::move(value));
  }

  Status CheckEncoding(std::string_view text) {
    if (!input_.options.encoding.empty() || IsUtf8(text)) return OkStatus();
    const std::string doubt =
        "the text is not UTF-8; name its encoding, as in --encoding windows-1252, or keep the bytes as they are with "
        "--encoding utf-8";
    if (!is_literal_) return absl::InvalidArgumentError(doubt);
    input_.WarnOnce(doubt);
    return OkStatus();
  }

 private:
  void WarnOfLayout(std::string_view key, std::string_view value) {
    if (IsColumnName(key, {"value"}) && IsColumnName(value, {"key", "name"}))
      input_.WarnOnce("the columns seem to be swapped; the first one is imported as the key");
    if (rows_ > 1 && IsColumnName(key, {"key", "name"}) && IsColumnName(value, {"value"}))
      input_.WarnOnce(
          "the line looks like a header row below a title; all are imported as keys, unless --from-line skips them");
    if (rows_ == 1 && value.empty() && (key.find(' ') != std::string_view::npos || IsCapitalized(key)))
      input_.WarnOnce(
          "the line looks like a title, but is imported as a key; --header skips it, and --no-header silences this "
          "warning");
    // A header of words that are not known as column names shows by its contrast with the next row.
    const bool is_words = IsCapitalized(key) && IsCapitalized(value);
    if (rows_ == 1) may_have_header_ = is_words && input_.warned.empty();
    if (rows_ == 2 && may_have_header_ && !is_words)
      input_.WarnOnce(
          "the row before it may be a header, but is imported as a key; --header skips it, and --no-header silences "
          "this warning");
    if (!is_literal_ && value.starts_with(' ')) input_.WarnOnce("the space after the separator is part of the value");
  }

  bool IsHeader(std::string_view key, std::string_view value) {
    if (input_.options.has_header.has_value()) return *input_.options.has_header;
    const bool names_key = IsColumnName(key, {"key", "keys", "name", "path"});
    const bool names_value = IsColumnName(value, {"value", "values", "val", "data"});
    const bool may_name_key =
        IsColumnName(key, {"key", "name", "setting", "parameter", "property", "variable", "option", "field"});
    if (!may_name_key && !IsColumnName(value, {"value"}) && !(names_key && names_value)) return false;
    const bool skips = !is_literal_ && names_key && names_value;
    input_.WarnOnce(
        !skips ? "the line looks like a header row, but is imported as a key; --header skips it, and --no-header "
                 "silences this warning"
               : "the line is skipped as a header row; --no-header imports it, and --header silences this warning");
    return skips;
  }

  ImportInput& input_;
  const bool is_literal_;
  uint64_t rows_ = 0;
  bool may_have_header_ = false;
};

// An export's first and last lines show whether it is complete.
class ExportFrame {
 public:
  void ReadRemark(const std::string& line) {
    has_header_ = has_header_ || ParseHeaderLine(line).has_value();
    if (const auto keys = ParseEndLine(line); keys.has_value()) keys_at_end_ = keys;
  }
  void CountKey() { ++keys_; }
  bool is_export() const { return has_header_; }

  Status CheckComplete() const {
    if (!has_header_ || keys_at_end_ == keys_) return OkStatus();
    return absl::DataLossError(keys_at_end_.has_value()
                                   ? StrCat("this export had ", *keys_at_end_, " keys, and the file has ", keys_,
                                            "; if you have edited it, remove its first line")
                                   : StrCat("this export has no last line \"", EndLine(keys_), "\": it was cut off"));
  }

 private:
  uint64_t keys_ = 0;
  bool has_header_ = false;
  std::optional<uint64_t> keys_at_end_;
};

void WarnOfDoubtfulRow(ImportInput& input, std::string_view key, std::string_view value) {
  if (IsBlank(key)) input.WarnOnce("the key consists of blanks");
  if (input.options.format.empty() && (HasWindowsPath(key) || HasWindowsPath(value)))
    input.WarnOnce(StrCat("the backslashes of a Windows path are read as escapes; ", kNoEscapesFlags));
  if (input.options.is_quoted.has_value()) return;
  if (key.starts_with('"') || value.starts_with('"')) {
    input.WarnOnce(
        "the quotes become part of the key or value; --quoted removes them, and --no-quoted silences this "
        "warning");
  } else if (key.find(",\"") != std::string_view::npos || key.find(";\"") != std::string_view::npos) {
    input.WarnOnce(
        "the line looks like CSV, but is split at its tab; --format csv reads it as CSV, and --no-quoted silences this "
        "warning");
  }
}

Status MissingSeparator(const std::string& separator) {
  if (separator != "\t")
    return absl::InvalidArgumentError(StrCat("the line is not of the form KEY", separator, "VALUE"));
  return absl::InvalidArgumentError(
      "the line is not of the form KEY<TAB>VALUE; for other tables, see --separator; from etcd, import the output of "
      "`etcdctl get -w json`, or use `decree mirror`");
}

// Collects the fields that libcsv reports, one row at a time.
struct CsvRows {
  ImportInput& input;
  Table table;
  std::vector<std::string> fields = {};
  size_t row_bytes = 0;  // fed since the last row ended
  Status status = {};

  static void OnField(void* bytes, size_t size, void* self) {
    auto& rows = *static_cast<CsvRows*>(self);
    if (rows.fields.size() <= kColumnsMax) rows.fields.emplace_back(size == 0 ? "" : static_cast<char*>(bytes), size);
  }
  static void OnRow(int /*end*/, void* self) {
    auto& rows = *static_cast<CsvRows*>(self);
    if (rows.status.ok()) rows.status = rows.AddRow();
    rows.fields.clear();
    rows.row_bytes = 0;
  }

  Status AddRow() {
    if (fields.size() > kColumnsMax)
      return absl::InvalidArgumentError(StrCat("the line has over ", kColumnsMax, " columns"));
    if (std::ranges::all_of(fields, IsBlank)) return OkStatus();
    if (fields.size() < 2) return MissingSeparator(input.options.separator);
    std::string extra;
    for (size_t column = 2; column < fields.size(); ++column) extra += input.options.separator + fields[column];
    return table.Add(std::move(fields[0]), std::move(fields[1]), extra);
  }
};

}  // namespace

Status ReadPlainRows(ImportInput& input) {
  const char separator = input.options.separator.front();
  const bool is_literal = separator == '\t';
  Table table(input, is_literal);
  for (ExportFrame frame;;) {
    input.position = input.text.next_number();
    ASSIGN_OR_RETURN(const std::optional<TextLine> line, input.text.Next());
    if (!line.has_value()) return frame.CheckComplete();
    if (line->is_cut) return absl::InvalidArgumentError(kRowTooLong);
    const std::string_view text = line->text;
    const size_t first = text.find(separator);
    const bool has_key = first != std::string_view::npos && first != 0;
    if (is_literal ? IsRemark(text) : IsCsvComment(text, separator)) {
      frame.ReadRemark(line->text);
      continue;
    }
    if (!has_key && IsBlank(text)) continue;
    if (!has_key) return MissingSeparator(input.options.separator);
    const size_t second = std::min(text.find(separator, first + 1), text.size());
    const std::string_view key = text.substr(0, first);
    const std::string_view value = text.substr(first + 1, second - first - 1);
    frame.CountKey();
    if (frame.is_export()) {
      input.options.has_header = false;
    } else {
      WarnOfDoubtfulRow(input, key, value);
    }
    RETURN_IF_ERROR(table.CheckEncoding(text));
    RETURN_IF_ERROR(table.Add(std::string(key), std::string(value), text.substr(second)));
  }
}

Status ReadQuotedRows(ImportInput& input) {
  const char separator = input.options.separator.front();
  csv_parser parser{};
  csv_init(&parser, CSV_STRICT | CSV_STRICT_FINI);
  const absl::Cleanup free_parser = [&parser] { csv_free(&parser); };
  csv_set_delim(&parser, static_cast<unsigned char>(separator));
  csv_set_space_func(&parser, [](unsigned char) { return 0; });  // Spaces are data.
  csv_set_blk_size(&parser, 256 << 10);
  for (CsvRows rows{.input = input, .table = Table(input, /*is_literal=*/false)};;) {
    if (rows.row_bytes == 0) input.position = input.text.next_number();
    ASSIGN_OR_RETURN(const std::optional<TextLine> line, input.text.Next());
    if (!line.has_value())
      return rows.row_bytes == 0 ? OkStatus() : absl::InvalidArgumentError("a quote is not closed");
    if (rows.row_bytes == 0 && (IsBlank(line->text) || IsCsvComment(line->text, separator)) && !line->is_cut) continue;
    const char* const mark = line->had_mark && rows.row_bytes > 0 ? "\xef\xbb\xbf" : "";  // within quotes
    const std::string bytes = mark + line->text + (line->end.empty() ? "\n" : line->end);
    rows.row_bytes += bytes.size();
    if (line->is_cut || rows.row_bytes > kLineBytesMax)
      return absl::InvalidArgumentError(StrCat(kRowTooLong, line->is_cut ? "" : ", or a quote is not closed"));
    RETURN_IF_ERROR(rows.table.CheckEncoding(bytes));
    const size_t parsed = csv_parse(&parser, bytes.data(), bytes.size(), CsvRows::OnField, CsvRows::OnRow, &rows);
    RETURN_IF_ERROR(rows.status);
    if (parsed != bytes.size()) {
      return absl::InvalidArgumentError(
          "a quote is out of place; in CSV, quotes enclose a whole field and are doubled within it. --no-quoted takes "
          "them literally");
    }
  }
}

}  // namespace decree::rpc::cli
