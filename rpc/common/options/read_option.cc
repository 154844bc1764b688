#include "rpc/common/options/read_option.h"

#include <cctype>
#include <string>
#include <utility>

#include "paxos/base/status.h"
#include "rpc/common/options/units.h"
#include "rpc/common/read_modes.h"
#include "rpc/common/read_token.h"

namespace decree::rpc {
namespace {

std::string Allowed(TokenFrom token_from) {
  return StrCat("linearizable, quorum, stale, bounded=DURATION or at-least",
                token_from == TokenFrom::kOption ? "=TOKEN" : "");
}

StatusOr<ReadOptions> ParseRead(const std::string& text, TokenFrom token_from) {
  for (const v1::ReadMode mode : {v1::READ_MODE_LINEARIZABLE, v1::READ_MODE_QUORUM, v1::READ_MODE_STALE}) {
    if (text == NameOf(mode)) return ReadOptions(mode);
  }
  // Version 0.1.0 took the numbers of its two modes.
  if (text == "0" || text == "1") return ReadOptions(text == "0" ? v1::READ_MODE_LINEARIZABLE : v1::READ_MODE_STALE);
  if (text == "at-least" && token_from == TokenFrom::kProgram) return ReadOptions(v1::READ_MODE_AT_LEAST);
  const std::string argument = text.substr(text.find('=') + 1);
  if (text.starts_with("at-least=") && token_from == TokenFrom::kOption) {
    if (ReadToken::Decode(argument).has_value()) return ReadOptions::AtLeast(argument);
    return absl::InvalidArgumentError(
        StrCat("\"", argument, "\" is not a read token; take one from the --json output of a write"));
  }
  if (text.starts_with("bounded=")) {
    ASSIGN_OR_RETURN(const Duration bound, ParseDuration(argument));
    if (bound < std::chrono::microseconds(1)) {
      return absl::InvalidArgumentError("the bound must be above 0; for no staleness, use linearizable");
    }
    // Other durations may go without. Here seconds in place of milliseconds would never be noticed.
    if (std::isalpha(static_cast<unsigned char>(argument.back())) != 0) return ReadOptions::Bounded(bound);
    return absl::InvalidArgumentError(StrCat("the bound needs a unit, such as ", argument, "ms"));
  }
  return absl::InvalidArgumentError(StrCat("\"", text, "\" is not allowed; it must be ", Allowed(token_from)));
}

}  // namespace

void AddReadOptions(CLI::App& app, ReadOptions& read, TokenFrom token_from) {
  const auto check = [token_from](const std::string& text) {
    return std::string(ParseRead(text, token_from).status().message());
  };
  const auto set = [&read, token_from](const std::string& text) { read = *ParseRead(text, token_from); };
  app.add_option_function<std::string>(
         "--read", set,
         "The read mode. linearizable sees every completed write; quorum does too, without relying on clocks; stale "
         "reads any node's local state; bounded misses no write older than the duration; at-least is no older than an "
         "earlier response")
      ->default_str("linearizable")
      ->check(CLI::Validator(check, Allowed(token_from)));
  // Options take effect in the order in which they were added.
  const auto fall_back = [&read] {
    if (read.mode != v1::READ_MODE_BOUNDED)
      throw CLI::ValidationError("--or-linearizable", "it needs --read bounded=DURATION");
    read.or_linearizable = true;
  };
  app.add_flag_callback("--or-linearizable", fall_back,
                        "With a bounded read: fall back to a linearizable read if the node cannot prove the bound");
}

}  // namespace decree::rpc
