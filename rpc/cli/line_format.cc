#include "rpc/cli/line_format.h"

#include <algorithm>

#include "absl/strings/escaping.h"
#include "absl/strings/string_view.h"

namespace decree::rpc::cli {
namespace {

constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
constexpr char kHexDigits[] = "0123456789abcdef";
constexpr char kLettersAndDigits[] = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";

// The length of the character in UTF-8 that the bytes begin with; 0 if there is none.
size_t CharacterAt(std::string_view bytes) {
  const auto byte = [&bytes](size_t at) { return static_cast<unsigned char>(bytes[at]); };
  const size_t length = byte(0) < 0x80 ? 1 : byte(0) < 0xc2 ? 0 : byte(0) < 0xe0 ? 2 : byte(0) < 0xf0 ? 3 : 4;
  if (byte(0) > 0xf4 || length > bytes.size()) return 0;
  for (size_t at = 1; at < length; ++at) {
    if ((byte(at) & 0xc0) != 0x80) return 0;
  }
  // Not in the shortest form, of half a pair, or beyond the last character.
  const bool is_none = (byte(0) == 0xe0 && byte(1) < 0xa0) || (byte(0) == 0xed && byte(1) >= 0xa0) ||
                       (byte(0) == 0xf0 && byte(1) < 0x90) || (byte(0) == 0xf4 && byte(1) >= 0x90);
  return is_none ? 0 : length;
}

void AppendHex(char byte, std::string& text) {
  text += "\\x";
  text += kHexDigits[static_cast<unsigned char>(byte) >> 4];
  text += kHexDigits[byte & 0xf];
}

bool IsControl(char byte) { return static_cast<unsigned char>(byte) < 0x20 || byte == 0x7f; }

// C1 controls can start a terminal's escape sequence, and bidirectional overrides and isolates reorder the line.
bool StartsWithUnicodeControl(std::string_view text) {
  const auto byte = [&text](size_t at) { return at < text.size() ? static_cast<unsigned char>(text[at]) : 0; };
  if (byte(0) != 0xe2) return byte(0) == 0xc2 && byte(1) < 0xa0;
  return (byte(1) == 0x80 && byte(2) >= 0xa8 && byte(2) <= 0xae) ||
         (byte(1) == 0x81 && byte(2) >= 0xa6 && byte(2) <= 0xa9);
}

bool IsHex(std::string_view digits) {
  return digits.find_first_not_of("0123456789abcdefABCDEF") == std::string_view::npos;
}

absl::Status WrongEscape(std::string_view text, size_t at) {
  // The rest may be anything, and may be cut within a letter.
  const size_t end = std::min(text.find_first_not_of(kLettersAndDigits, at + 1), at + 4);
  return absl::InvalidArgumentError(
      StrCat("\"", std::string(text.substr(at, end - at)), "\" is not a valid escape; use \\\\ \\t \\n \\r or \\xHH"));
}

}  // namespace

bool IsUtf8(std::string_view bytes) {
  for (size_t length = 0; !bytes.empty(); bytes.remove_prefix(length)) {
    if ((length = CharacterAt(bytes)) == 0) return false;
  }
  return true;
}

std::string Escape(std::string_view bytes) {
  std::string text;
  text.reserve(bytes.size());
  for (size_t at = 0; at < bytes.size(); ++at) {
    const char byte = bytes[at];
    if (static_cast<unsigned char>(byte) >= 0x80) {
      const std::string_view rest = bytes.substr(at);
      // Programs drop a byte order mark where a file begins.
      const size_t length = rest.starts_with(kByteOrderMark) || StartsWithUnicodeControl(rest) ? 0 : CharacterAt(rest);
      if (length == 0) AppendHex(byte, text);
      text += rest.substr(0, length);
      at += std::max<size_t>(length, 1) - 1;
    } else if (byte == '\\') {
      text += "\\\\";
    } else if (byte == '\t') {
      text += "\\t";
    } else if (byte == '\n') {
      text += "\\n";
    } else if (IsControl(byte)) {
      AppendHex(byte, text);
    } else {
      text += byte;
    }
  }
  return text;
}

StatusOr<std::string> Unescape(std::string_view text) {
  std::string bytes;
  bytes.reserve(text.size());
  for (size_t at = 0; at < text.size(); ++at) {
    if (text[at] != '\\') {
      bytes += text[at];
      continue;
    }
    const std::string_view rest = text.substr(at + 1);
    if (rest.starts_with('\\')) {
      bytes += '\\';
    } else if (rest.starts_with('t')) {
      bytes += '\t';
    } else if (rest.starts_with('n')) {
      bytes += '\n';
    } else if (rest.starts_with('r')) {
      bytes += '\r';
    } else if (rest.starts_with('x') && rest.size() >= 3 && IsHex(rest.substr(1, 2))) {
      bytes += static_cast<char>(std::stoi(std::string(rest.substr(1, 2)), nullptr, 16));
      at += 2;
    } else {
      return WrongEscape(text, at);
    }
    ++at;
  }
  return bytes;
}

std::string MakeLine(std::string_view key, std::string_view value) { return Escape(key) + '\t' + Escape(value); }

StatusOr<std::pair<std::string, std::string>> ParseLine(std::string_view line) {
  const size_t tab = line.find('\t');
  if (tab == std::string_view::npos || tab == 0) {
    return absl::InvalidArgumentError("the line is not of the form KEY<TAB>VALUE");
  }
  ASSIGN_OR_RETURN(std::string key, Unescape(line.substr(0, tab)));
  ASSIGN_OR_RETURN(std::string value, Unescape(line.substr(tab + 1)));
  return std::pair(std::move(key), std::move(value));
}

std::string CountText(uint64_t keys) { return StrCat(keys, keys == 1 ? " key" : " keys"); }

}  // namespace decree::rpc::cli
