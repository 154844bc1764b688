#include "rpc/cli/txn/words.h"

#include <algorithm>

#include "rpc/cli/line_format.h"

namespace decree::rpc::cli {
namespace {

constexpr std::string_view kBlanks = " \t\r";
// No line that makes sense has more.
constexpr size_t kWordsMax = 64;
constexpr size_t kShownBytesMax = 40;

// Reads from behind an opening quote up to the closing one, where it leaves `at`.
std::string ReadQuoted(std::string_view text, size_t& at) {
  std::string word;
  for (++at; at < text.size() && text[at] != '"'; ++at) {
    if (text[at] == '\\' && at + 1 < text.size() && text[++at] != '"') word += '\\';
    word += text[at];
  }
  return word;
}

}  // namespace

StatusOr<Words> Words::Split(std::string_view text, size_t line) {
  Words words(line);
  for (size_t at = 0; (at = text.find_first_not_of(kBlanks, at)) < text.size() && text[at] != '#';) {
    Word word{.text = {}, .column = at + 1, .is_quoted = text[at] == '"'};
    if (words.words_.size() == kWordsMax) return words.ErrorAt(word.column, "the line has too many words");
    if (text[at] == '\'') return words.ErrorAt(word.column, "single quotes do not quote here; use double ones");
    if (word.is_quoted) {
      word.text = ReadQuoted(text, at);
      if (at++ == text.size()) return words.ErrorAt(word.column, "the quote is not closed; write a line end as \\n");
      if (at < text.size() && kBlanks.find(text[at]) == std::string_view::npos) {
        return words.ErrorAt(at + 1, "a blank must follow the closing quote; within quotes, write one as \\\"");
      }
    } else {
      word.text = text.substr(at, text.find_first_of(kBlanks, at) - at);
      at += word.text.size();
    }
    StatusOr<std::string> bytes = Unescape(word.text);
    if (!bytes.ok()) return words.ErrorAt(word.column, std::string(bytes.status().message()));
    word.is_quoted = word.is_quoted || *bytes != word.text;
    word.text = *std::move(bytes);
    words.words_.push_back(std::move(word));
    words.end_column_ = at + 1;
  }
  return words;
}

bool Words::Take(std::string_view keyword) {
  if (empty() || words_[next_].is_quoted || words_[next_].text != keyword) return false;
  ++next_;
  return true;
}

bool Words::HasArgument() const {
  return !empty() && (words_[next_].is_quoted || !words_[next_].text.starts_with("--"));
}

StatusOr<std::string> Words::TakeBytes(const char* what) {
  if (!HasArgument()) return Expected(what);
  return words_[next_++].text;
}

Status Words::Expected(const std::string& what) const {
  if (empty()) return ErrorAt(end_column_, StrCat("expected ", what));
  const Word& word = words_[next_];
  return ErrorAt(word.column, StrCat("expected ", what, ", not \"", Escape(word.text.substr(0, kShownBytesMax)), "\""));
}

Status Words::Error(const std::string& text) const { return ErrorAt(words_.empty() ? 1 : words_[0].column, text); }

Status Words::ErrorAt(size_t column, const std::string& text) const {
  return absl::InvalidArgumentError(StrCat(line_, ":", column, ": ", text));
}

}  // namespace decree::rpc::cli
