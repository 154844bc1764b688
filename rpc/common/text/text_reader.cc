#include "rpc/common/text/text_reader.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <string_view>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "rpc/common/text/decoders.h"

namespace decree::rpc {
namespace {

using namespace std::string_view_literals;

constexpr std::string_view kUtf8Mark = "\xef\xbb\xbf";
constexpr std::string_view kGzipMagic = "\x1f\x8b\x08";

Status CheckIsText(std::string_view start) {
  constexpr std::array<std::pair<std::string_view, const char*>, 6> kFormats{{
      {kGzipMagic, "compressed twice; pipe it through `gzip -dc`"},
      {"PK\x03\x04", "a zip archive or a spreadsheet; unpack it, or save it as CSV"},
      {"\xd0\xcf\x11\xe0", "a spreadsheet; save it as CSV"},
      {"\xfd\x37zXZ", "compressed with xz; pipe it through `xz -dc`"},
      {"\x28\xb5\x2f\xfd", "compressed with zstd; pipe it through `zstd -dc`"},
      {"BZh91AY&SY", "compressed with bzip2; pipe it through `bzip2 -dc`"},
  }};
  for (const auto& [magic, what] : kFormats) {
    if (start.starts_with(magic)) return absl::InvalidArgumentError(StrCat("the input is ", what));
  }
  if (start.starts_with("DecreeB") && start.substr(0, 12).find('\0') != std::string_view::npos)
    return absl::InvalidArgumentError("the input is a backup; use `decreed restore`");
  return OkStatus();
}

// Whether most 16-bit units are ASCII, with their low byte at this offset, and so is the first tab.
bool LooksLikeUtf16(std::string_view start, size_t low) {
  start = start.substr(0, std::min<size_t>(start.size(), 512) / 2 * 2);
  const auto is_ascii = [&](size_t unit) {
    const char byte = start[2 * unit + low];
    return start[2 * unit + 1 - low] == '\0' && (absl::ascii_isprint(byte) || absl::ascii_isspace(byte));
  };
  size_t ascii = 0;
  for (size_t unit = 0; unit < start.size() / 2; ++unit) ascii += is_ascii(unit) ? 1 : 0;
  const size_t tab = start.find('\t');
  return ascii >= 2 && ascii >= start.size() / 4 && (tab == std::string_view::npos || is_ascii(tab / 2));
}

// Empty for UTF-8.
std::string DetectEncoding(std::string_view start) {
  if (start.starts_with("\xff\xfe\0\0"sv)) return "UTF-32LE";
  if (start.starts_with("\0\0\xfe\xff"sv)) return "UTF-32BE";
  if (start.starts_with("\xff\xfe")) return "UTF-16LE";
  if (start.starts_with("\xfe\xff")) return "UTF-16BE";
  return LooksLikeUtf16(start, 0) ? "UTF-16LE" : LooksLikeUtf16(start, 1) ? "UTF-16BE" : "";
}

// `first` is the text before the first LF, or all of it.
bool UsesCrAsLineEnd(std::string_view first, bool has_lf) {
  const size_t cr = first.find('\r');
  if (cr == std::string_view::npos || first.find_first_not_of('\r', cr) == std::string_view::npos) return false;
  if (first.ends_with('\r')) return true;
  // A single KEY<TAB>VALUE may have a CR in its value.
  return !has_lf && (first.find('\t') > cr || first.find('\t', cr) != std::string_view::npos);
}

}  // namespace

TextReader::TextReader(ByteSource& source, size_t line_bytes_max, std::string encoding)
    : source_(&source), line_bytes_max_(line_bytes_max), encoding_(std::move(encoding)) {}

Status TextReader::Fill() {
  buffer_.erase(0, std::exchange(begin_, 0));
  ASSIGN_OR_RETURN(const bool has_more, source_->ReadInto(buffer_));
  is_at_end_ = !has_more;
  return OkStatus();
}

Status TextReader::Peek() {
  // A pipe may pause after its first line.
  const auto has_line = [this] {
    return buffer_.size() > 1 && buffer_.ends_with('\n') && buffer_.find('\0') == std::string::npos;
  };
  while (!is_at_end_ && buffer_.size() < 16 && !has_line()) RETURN_IF_ERROR(Fill());
  return OkStatus();
}

Status TextReader::Open() {
  const auto decode_with = [this](std::unique_ptr<ByteSource> decoder) {
    source_ = decoders_.emplace_back(std::move(decoder)).get();
    is_at_end_ = false;
  };
  RETURN_IF_ERROR(Peek());
  if (buffer_.starts_with(kGzipMagic)) {
    decode_with(Gunzip(*source_, std::exchange(buffer_, {})));
    RETURN_IF_ERROR(Peek());
  }
  RETURN_IF_ERROR(CheckIsText(buffer_));
  const std::string encoding = encoding_.empty() ? DetectEncoding(buffer_) : encoding_;
  if (!encoding.empty() && !absl::EqualsIgnoreCase(encoding, "utf-8") && !absl::EqualsIgnoreCase(encoding, "utf8")) {
    ASSIGN_OR_RETURN(std::unique_ptr<ByteSource> decoder, ToUtf8(*source_, std::exchange(buffer_, {}), encoding));
    decode_with(std::move(decoder));
  }
  ASSIGN_OR_RETURN(const size_t end, FindLineEnd("\n"));
  splits_at_cr_ = UsesCrAsLineEnd(std::string_view(buffer_).substr(0, end), buffer_[end] == '\n');
  return OkStatus();
}

StatusOr<size_t> TextReader::FindLineEnd(const char* ends) {
  for (size_t searched = 0;;) {
    const std::string_view rest = std::string_view(buffer_).substr(begin_);
    const size_t found = ends[1] == '\0' ? rest.find(ends[0], searched) : rest.find_first_of(ends, searched);
    // An LF may follow a CR that is the last buffered byte.
    const bool is_settled = found != std::string_view::npos && (rest[found] == '\n' || found + 1 < rest.size());
    if (is_settled || is_at_end_ || rest.size() > line_bytes_max_ + 1)
      return std::min({found, rest.size(), line_bytes_max_ + 1});
    searched = std::min(found, rest.size());
    RETURN_IF_ERROR(Fill());
  }
}

StatusOr<std::optional<TextLine>> TextReader::Next() {
  if (!std::exchange(is_open_, true)) RETURN_IF_ERROR(Open());
  if (!unread_.empty()) {
    TextLine line = std::move(unread_.front());
    unread_.pop_front();
    return line;
  }
  ASSIGN_OR_RETURN(size_t length, FindLineEnd(splits_at_cr_ ? "\r\n" : "\n"));
  std::string_view rest = std::string_view(buffer_).substr(begin_);
  if (rest.empty()) return std::nullopt;
  TextLine line{.number = number_};
  const bool has_end = length < rest.size() && (rest[length] == '\n' || (splits_at_cr_ && rest[length] == '\r'));
  rest = rest.substr(0, length + (!has_end ? 0 : rest.substr(length).starts_with("\r\n") ? 2 : 1));
  begin_ += rest.size();
  line.is_cut = !has_end && length > line_bytes_max_;
  while (!line.is_cut && length > 0 && rest[length - 1] == '\r') --length;
  line.end = rest.substr(length);
  // Joined files have a mark at the start of each part.
  line.had_mark = !std::exchange(is_within_line_, line.is_cut) && rest.starts_with(kUtf8Mark);
  line.text = rest.substr(0, length).substr(line.had_mark ? kUtf8Mark.size() : 0);
  if (!line.is_cut) ++number_;
  return line;
}

void TextReader::Unread(std::vector<TextLine> lines) {
  unread_.insert(unread_.begin(), std::make_move_iterator(lines.begin()), std::make_move_iterator(lines.end()));
}

StatusOr<std::string> ReadTextFile(const std::string& path, size_t bytes_max) {
  ASSIGN_OR_RETURN(const std::unique_ptr<FileSource> file, FileSource::Open(path));
  TextReader reader(*file, bytes_max);
  for (std::string text; text.size() <= bytes_max;) {
    ASSIGN_OR_RETURN(const std::optional<TextLine> line, reader.Next());
    if (!line.has_value()) return text;
    text.append(line->text).append(line->end);
  }
  return absl::OutOfRangeError(StrCat("has more than ", bytes_max, " bytes"));
}

}  // namespace decree::rpc
