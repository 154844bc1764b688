#pragma once
// Cuts a line of a transaction into words, and hands them out one by one. Errors are kInvalidArgument, and begin with
// "LINE:COLUMN: ", counting bytes from 1.

#include <charconv>
#include <cstddef>
#include <limits>
#include <string>
#include <string_view>
#include <vector>

#include "paxos/base/status.h"

namespace decree::rpc::cli {

class Words {
 public:
  // Words are parted by blanks, unless they stand in double quotes. One that begins with # begins a remark.
  static StatusOr<Words> Split(std::string_view text, size_t line);

  bool empty() const { return next_ == words_.size(); }
  size_t taken() const { return next_; }
  // Takes the next word if it is this one, and not quoted.
  bool Take(std::string_view keyword);
  // Whether there is a next word, and it is no option.
  bool HasArgument() const;
  // These take an argument; `what` names it in errors. Bytes are escaped as in line_format.h.
  StatusOr<std::string> TakeBytes(const char* what);
  template <typename Number>
  StatusOr<Number> TakeNumber(const char* what) {
    using Limits = std::numeric_limits<Number>;
    const std::string_view text = HasArgument() ? std::string_view(words_[next_].text) : std::string_view();
    Number number = 0;
    const std::from_chars_result parsed = std::from_chars(text.data(), text.data() + text.size(), number);
    if (parsed.ec != std::errc() || parsed.ptr != text.data() + text.size()) {
      return Expected(StrCat(what, ", a whole number from ", Limits::min(), " to ", Limits::max()));
    }
    ++next_;
    return number;
  }
  // An error unless all words were taken.
  Status End() const { return empty() ? OkStatus() : Expected("the end of the line"); }

  // Errors at the next word, and at the line's first.
  Status Expected(const std::string& what) const;
  Status Error(const std::string& text) const;

 private:
  struct Word {
    std::string text;
    size_t column = 0;
    bool is_quoted = false;
  };

  explicit Words(size_t line) : line_(line) {}
  Status ErrorAt(size_t column, const std::string& text) const;

  size_t line_;
  std::vector<Word> words_;
  size_t end_column_ = 1;  // behind the last word
  size_t next_ = 0;
};

}  // namespace decree::rpc::cli
