#include "rpc/cli/txn/format.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "kv/limits.h"
#include "rpc/cli/txn/statements.h"
#include "rpc/cli/txn/words.h"

namespace decree::rpc::cli {
namespace {

// The cluster names its exact limits; these keep a text from taking all memory here.
constexpr size_t kStatementsMax = 8 * kv::kOperationsMax;

class Parser {
 public:
  Status Add(Words words) {
    if (words.empty()) return OkStatus();
    if (++statements_ > kStatementsMax) {
      return words.Error(
          StrCat("there are too many lines; a transaction may have at most ", kv::kOperationsMax, " operations"));
    }
    RETURN_IF_ERROR(AddStatement(words));
    return words.End();
  }

  StatusOr<v1::TxnRequest> Finish() {
    if (!open_.empty()) return open_.back().lacks_end;
    if (whole_.then().empty()) return absl::InvalidArgumentError("1:1: there is no operation");
    if (whole_.then_size() == 1 && whole_.then(0).has_txn()) return whole_.then(0).txn();
    return std::move(whole_);
  }

 private:
  // An `if` whose `end` has not come yet.
  struct Open {
    v1::TxnRequest* txn = nullptr;
    Status lacks_end;
    bool has_else = false;
  };

  Status AddStatement(Words& words) {
    if (words.Take("if")) return AddIf(words);
    if (words.Take("and")) {
      if (open_.empty() || open_.back().has_else || !open_.back().txn->then().empty()) {
        return words.Error("`and` must follow `if` or another `and`");
      }
      return ParseCompare(words, *open_.back().txn->add_compares());
    }
    if (words.Take("else")) {
      if (open_.empty()) return words.Error("`else` has no matching `if`");
      return std::exchange(open_.back().has_else, true) ? words.Error("the `if` already has an `else`") : OkStatus();
    }
    if (!words.Take("end")) return ParseOperation(words, NextOperation());
    if (open_.empty()) return words.Error("`end` has no matching `if`");
    open_.pop_back();
    return OkStatus();
  }

  Status AddIf(Words& words) {
    if (open_.size() == kv::kDepthMax)
      return words.Error(StrCat("a transaction may nest at most ", kv::kDepthMax, " levels"));
    open_.push_back({.txn = NextOperation().mutable_txn(), .lacks_end = words.Error("`if` has no matching `end`")});
    return ParseCompare(words, *open_.back().txn->add_compares());
  }

  v1::TxnOperation& NextOperation() {
    if (open_.empty()) return *whole_.add_then();
    return open_.back().has_else ? *open_.back().txn->add_otherwise() : *open_.back().txn->add_then();
  }

  v1::TxnRequest whole_;
  std::vector<Open> open_;
  size_t statements_ = 0;
};

// A CR ends a line too, except within quotes.
size_t LengthOfLine(std::string_view text) {
  bool is_quoted = false;
  bool is_comment = false;
  size_t at = 0;
  for (; at < text.size() && text[at] != '\n' && (is_quoted || text[at] != '\r'); ++at) {
    const bool starts_word = !is_quoted && (at == 0 || text[at - 1] == ' ' || text[at - 1] == '\t');
    is_comment = is_comment || (starts_word && text[at] == '#');
    if (text[at] == '"') is_quoted = starts_word && !is_comment;
    if (is_quoted && text[at] == '\\' && at + 1 < text.size() && text[at + 1] != '\n') ++at;
  }
  return at;
}

}  // namespace

StatusOr<v1::TxnRequest> ParseTxn(std::string_view text) {
  Parser parser;
  for (size_t line = 1; !text.empty(); ++line) {
    const size_t end = LengthOfLine(text);
    ASSIGN_OR_RETURN(Words words, Words::Split(text.substr(0, end), line));
    RETURN_IF_ERROR(parser.Add(std::move(words)));
    text.remove_prefix(std::min(end + (text.substr(end).starts_with("\r\n") ? 2 : 1), text.size()));
  }
  return parser.Finish();
}

}  // namespace decree::rpc::cli
