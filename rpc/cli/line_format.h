#pragma once
// Writes keys and values as lines of text, KEY<TAB>VALUE, for `get`, `export` and `import`.
//
//   \\   a backslash          \n    a line end
//   \t   a tab                \xHH  the byte with this number
//   \r   a carriage return, in input only
//
// All other bytes stand for themselves, including UTF-8. A value may also contain plain tabs.

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "paxos/base/status.h"

namespace decree::rpc::cli {

bool IsUtf8(std::string_view bytes);
// Escapes backslashes and control characters.
std::string Escape(std::string_view bytes);
// kInvalidArgument if an escape sequence is malformed.
StatusOr<std::string> Unescape(std::string_view text);

// The line, without its end.
std::string MakeLine(std::string_view key, std::string_view value);
// kInvalidArgument if the line is malformed.
StatusOr<std::pair<std::string, std::string>> ParseLine(std::string_view line);

// "1 key", "2 keys".
std::string CountText(uint64_t keys);

}  // namespace decree::rpc::cli
