#pragma once
// Reads text as people save it: possibly gzipped, in UTF-8, UTF-16 or UTF-32, with byte order marks, and with the line
// ends of any system. Bytes that are not UTF-8 pass unchanged. Memory use does not grow with the input.
//
// Not thread-safe. Errors name neither the file nor the line.

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "rpc/common/text/byte_source.h"

namespace decree::rpc {

struct TextLine {
  std::string text;
  std::string end;        // the bytes that ended it; empty at the end of the input
  uint64_t number = 0;    // from 1
  bool had_mark = false;  // A byte order mark was removed from its start.
  bool is_cut = false;    // It exceeds the limit, and the next one continues it.
};

class TextReader {
 public:
  // `source` must outlive the reader. An empty `encoding` is detected; any other is a name that iconv knows.
  TextReader(ByteSource& source, size_t line_bytes_max, std::string encoding = "");

  // Nothing at the end. A CR by itself ends a line only if the text's first line ends so; otherwise it is data.
  StatusOr<std::optional<TextLine>> Next();
  // `Next` returns these lines again, in this order.
  void Unread(std::vector<TextLine> lines);
  // The number of the line that `Next` returns next.
  uint64_t next_number() const { return unread_.empty() ? number_ : unread_.front().number; }

 private:
  Status Open();
  // Reads until the buffer is long enough to show what the input is.
  Status Peek();
  Status Fill();
  // Reads until one of these bytes is buffered, and returns its position; else how much may be returned without one.
  StatusOr<size_t> FindLineEnd(const char* ends);

  ByteSource* source_;
  const size_t line_bytes_max_;
  const std::string encoding_;
  std::vector<std::unique_ptr<ByteSource>> decoders_;
  std::string buffer_;
  size_t begin_ = 0;  // of what has not been returned
  std::deque<TextLine> unread_;
  uint64_t number_ = 1;
  bool is_open_ = false;
  bool is_at_end_ = false;
  bool is_within_line_ = false;
  bool splits_at_cr_ = false;
};

// The whole decoded text of a small file, with its line ends as they are; "-" is standard input. kOutOfRange if it has
// more than `bytes_max`.
StatusOr<std::string> ReadTextFile(const std::string& path, size_t bytes_max);

}  // namespace decree::rpc
