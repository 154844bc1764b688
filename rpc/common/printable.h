#pragma once
// Makes text from strangers safe for our log, terminals and answers: a peer may send any bytes as its cluster's name,
// and a hundred kilobytes of them.

#include <cstddef>
#include <string>
#include <string_view>

namespace decree::rpc {

// The longest name that we show.
inline constexpr size_t kNameBytesMax = 64;
// The longest sentence that we show.
inline constexpr size_t kTextBytesMax = 1024;

// The text, cut to `bytes_max`, with '?' for each byte that is no printable ASCII character. It stays on one line,
// contains no terminal control sequence, and is valid in any message.
std::string Printable(std::string_view text, size_t bytes_max);

}  // namespace decree::rpc
