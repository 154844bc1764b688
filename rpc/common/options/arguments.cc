#include "rpc/common/options/arguments.h"

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <functional>
#include <iostream>
#include <memory>
#include <numeric>
#include <string_view>
#include <utility>

#include <CLI/CLI.hpp>

#include "absl/strings/ascii.h"
#include "rpc/common/options/checks.h"
#include "rpc/common/options/habits.h"
#include "rpc/common/options/help_format.h"

namespace decree::rpc {
namespace {

Status Wrong(std::string text) { return absl::InvalidArgumentError(std::move(text)); }

// How many letters have to be changed, added, left out, or swapped with the next one.
size_t Distance(std::string_view a, std::string_view b) {
  std::vector<size_t> before(b.size() + 1), last(b.size() + 1), row(b.size() + 1);
  std::iota(last.begin(), last.end(), 0);
  for (size_t i = 1; i <= a.size(); ++i) {
    row[0] = i;
    for (size_t j = 1; j <= b.size(); ++j) {
      row[j] = std::min({last[j] + 1, row[j - 1] + 1, last[j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1)});
      if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1]) row[j] = std::min(row[j], before[j - 2] + 1);
    }
    before = std::exchange(last, row);
  }
  return last[b.size()];
}

// Names the one that was probably meant, if there is such a one.
std::string DidYouMean(std::string_view word, const std::vector<std::string>& names) {
  const std::string* nearest = nullptr;
  size_t least = 2 + word.size() / 8;  // a letter, or two in a long word
  for (const std::string& name : names) {
    const bool is_part = word.starts_with(name) || name.starts_with(word);
    const size_t distance = is_part ? 1 : Distance(word, name);
    if (distance < least) {
      least = distance;
      nearest = &name;
    }
  }
  return nearest == nullptr ? "; --help lists them" : StrCat("; did you mean ", *nearest, "?");
}

std::vector<std::string> NamesOfCommands(const CLI::App& app) {
  std::vector<std::string> names;
  for (const CLI::App* const command : app.get_subcommands({})) {
    if (!command->get_name().empty()) names.push_back(command->get_name());  // the others are groups of options
  }
  return names;
}

// A dash by itself is none, and neither is a negative number.
bool IsOption(std::string_view word) {
  return word.starts_with('-') && word.find_first_not_of("0123456789", 1) != word.npos;
}

class Arrangement {
 public:
  explicit Arrangement(const CLI::App& app) : app_(&app), command_(&app) {}

  Status Take(const std::vector<std::string>& arguments) {
    bool may_be_options = true;
    for (size_t next = 0; next < arguments.size();) {
      const std::string& word = arguments[next++];
      if (may_be_options && word == "--") {
        may_be_options = false;
      } else if (may_be_options && IsOption(word)) {
        RETURN_IF_ERROR(TakeOption(word, arguments, next));
      } else {
        RETURN_IF_ERROR(TakeWord(word));
      }
    }
    return OkStatus();
  }

  std::vector<std::string> InOrder() const {
    std::vector<std::string> all = commands_;
    if (asks_for_help_) {
      all.emplace_back("--help");
      return all;
    }
    all.insert(all.end(), options_.begin(), options_.end());
    if (!words_.empty()) all.emplace_back("--");
    all.insert(all.end(), words_.begin(), words_.end());
    return all;
  }

 private:
  Status TakeWord(const std::string& word) {
    const std::vector<std::string> names = NamesOfCommands(*command_);
    if (!names.empty()) {
      if (std::find(names.begin(), names.end(), word) != names.end()) {
        command_ = command_->get_subcommand(word);
        commands_.push_back(word);
        return OkStatus();
      }
      if (word != "help" || !commands_.empty())
        return Wrong(StrCat("there is no command ", word, PointerOr(word, DidYouMean(word, names))));
      asks_for_help_ = true;
      return OkStatus();
    }
    words_.push_back(word);
    if (asks_for_help_ || words_.size() <= WordsMax()) return OkStatus();
    return Wrong(
        StrCat("\"", word, "\" is one argument too many", PointerOr("*", "; quote an argument that contains spaces")));
  }

  std::string PointerOr(const std::string& word, const std::string& otherwise) const {
    std::string typed = app_->get_name();
    for (const std::string& command : commands_) typed += ' ' + command;
    const std::string pointer = PointerForHabit(StrCat(typed, " ", word));
    return pointer.empty() ? otherwise : pointer;
  }

  size_t WordsMax() const {
    size_t sum = 0;
    for (const CLI::Option* const option : command_->get_options()) {
      if (option->get_positional()) sum += static_cast<size_t>(option->get_items_expected_max());
    }
    return sum;
  }

  // `next` is the position behind the option, and then behind its value.
  Status TakeOption(const std::string& word, const std::vector<std::string>& arguments, size_t& next) {
    const size_t equals = word.find('=');
    const std::string name = word.substr(0, equals);
    const CLI::Option* const option = Find(name);
    if (option == nullptr) return Wrong(WhyUnknown(name));
    if (option->get_items_expected_min() == 0) {  // a flag, or the value may be left out
      options_.push_back(word);
      const bool may_follow = option->get_items_expected_max() > 0 && equals == word.npos;
      if (may_follow && next < arguments.size() && !arguments[next].starts_with('-'))
        options_.push_back(arguments[next++]);
      return OkStatus();
    }
    options_.push_back(name);
    const bool has_first = equals != word.npos;
    if (has_first) options_.push_back(word.substr(equals + 1));
    const int values = option->get_items_expected_min();
    for (int taken = has_first ? 1 : 0; taken < values; ++taken) {
      const std::string needs = StrCat(name, " needs ", values == 1 ? "a value" : StrCat(values, " values"));
      if (next == arguments.size()) return Wrong(needs);
      const std::string& value = arguments[next++];
      // Most likely a variable of a script was empty, and not quoted.
      if (value.starts_with("--") && Find(value.substr(0, value.find('='))) != nullptr) {
        return Wrong(StrCat(needs, ", and ", value, " is an option",
                            values == 1 ? StrCat("; if it is the value, write ", name, "=", value) : ""));
      }
      options_.push_back(value);
    }
    return OkStatus();
  }

  // Options of a program may also stand behind its commands.
  const CLI::Option* Find(const std::string& name) const {
    for (const CLI::App* app = command_; app != nullptr; app = app->get_parent()) {
      const CLI::Option* const option = app->get_option_no_throw(name);
      if (option != nullptr && option->nonpositional()) return option;
    }
    return nullptr;
  }

  std::string WhyUnknown(const std::string& name) const {
    std::vector<std::string> names;
    for (const CLI::App* app = command_; app != nullptr; app = app->get_parent()) {
      for (const CLI::Option* const option : app->get_options()) {
        if (option->get_group().empty()) continue;  // deprecated, or defined only to be rejected
        for (const std::string& known : option->get_lnames()) names.push_back("--" + known);
      }
    }
    const bool is_before_command = command_ == app_ && !NamesOfCommands(*app_).empty();
    return StrCat("there is no option ", name, is_before_command ? " before a command" : "",
                  PointerOr(name, DidYouMean(name, names)),
                  words_.size() < WordsMax() ? " (if it is an argument, write -- before it)" : "");
  }

  const CLI::App* const app_;
  const CLI::App* command_;
  bool asks_for_help_ = false;
  std::vector<std::string> commands_;
  std::vector<std::string> options_;
  std::vector<std::string> words_;
};

// What CLI11 would do otherwise: it takes -1 for the largest number, and 0100 for an octal one.
void CheckNumbers(CLI::App& app) {
  const auto strip_zeros = [](std::string& text) {
    const size_t first = text.starts_with('-') ? 1 : 0;
    while (text.size() > first + 1 && text[first] == '0' &&
           absl::ascii_isdigit(static_cast<unsigned char>(text[first + 1])))
      text.erase(first, 1);
    return std::string();
  };
  for (CLI::Option* const option : app.get_options([](CLI::Option*) { return true; })) {
    const std::string type = option->get_type_name();
    if (type == "UINT") option->check(AtLeast(0).description(""));
    if (type.starts_with("UINT") || type.starts_with("INT")) option->transform(CLI::Validator(strip_zeros, ""));
  }
}

// CLI11 takes a word like [a,b] for a list. No argument has a zero byte, so one behind the word keeps it whole.
constexpr char kWhole = '\0';

void KeepWhole(std::vector<std::string>& arguments) {
  for (std::string& word : arguments) {
    if (word.starts_with('[')) word += kWhole;
  }
}

// Who repeats an option means to change it, as in a script that adds "$@" to its own.
void TakeLast(CLI::App& app) {
  for (CLI::Option* const option : app.get_options([](CLI::Option*) { return true; })) {
    if (!option->get_positional() && option->get_items_expected_max() == 1) {
      option->multi_option_policy(CLI::MultiOptionPolicy::TakeLast);
    }
  }
}

void TakeWhole(CLI::App& app) {
  const auto strip = [](std::string& word) {
    if (word.ends_with(kWhole)) word.pop_back();
    return std::string();
  };
  for (CLI::Option* const option : app.get_options([](CLI::Option*) { return true; })) {
    if (option->get_type_size() > 0) option->transform(CLI::Validator(strip, ""));
  }
}

void Prepare(CLI::App& app, const std::shared_ptr<HelpFormat>& format) {
  if (std::dynamic_pointer_cast<HelpFormat>(app.get_formatter()) == nullptr) app.formatter(format);
  CheckNumbers(app);
  TakeLast(app);
  TakeWhole(app);
  for (CLI::App* const command : app.get_subcommands([](const CLI::App*) { return true; })) Prepare(*command, format);
}

void FindReplacedValues(const CLI::App& app, std::vector<std::string>& warnings) {
  for (const CLI::Option* const option : app.get_options()) {
    const CLI::results_t& values = option->results();
    const bool takes_last = option->get_multi_option_policy() == CLI::MultiOptionPolicy::TakeLast;
    if (!takes_last || std::ranges::adjacent_find(values, std::not_equal_to()) == values.end()) continue;
    // Newer versions of CLI11 list an option of the program under its commands too.
    std::string warning =
        StrCat(option->get_name(), " is given ", values.size(), " times; only the last value is used");
    if (std::ranges::count(warnings, warning) == 0) warnings.push_back(std::move(warning));
  }
  for (const CLI::App* const command : app.get_subcommands({})) FindReplacedValues(*command, warnings);
}

// Whoever read it has seen enough.
bool IsNobodyReading(int file) {
  pollfd state{.fd = file, .events = POLLOUT, .revents = 0};
  return poll(&state, 1, 0) == 1 && (state.revents & POLLERR) != 0;
}

}  // namespace

StatusOr<std::vector<std::string>> ArrangeArguments(const CLI::App& app, const std::vector<std::string>& arguments) {
  Arrangement arrangement(app);
  RETURN_IF_ERROR(arrangement.Take(arguments));
  return arrangement.InOrder();
}

std::vector<std::string> ParseArguments(CLI::App& app, const std::vector<std::string>& arguments) {
  StatusOr<std::vector<std::string>> arranged = ArrangeArguments(app, arguments);
  if (!arranged.ok()) throw CLI::ParseError(std::string(arranged.status().message()), kWrongUsage);
  Prepare(app, std::make_shared<HelpFormat>());
  KeepWhole(*arranged);
  // CLI11 expects them in reverse order.
  std::reverse(arranged->begin(), arranged->end());
  app.parse(*std::move(arranged));
  std::vector<std::string> warnings;
  FindReplacedValues(app, warnings);
  return warnings;
}

std::optional<int> ParseArguments(CLI::App& app, int argc, char** argv) {
  OpenStandardFiles();
  try {
    for (const std::string& warning : ParseArguments(app, std::vector<std::string>(argv + 1, argv + argc))) {
      std::cerr << app.get_name() << ": warning: " << warning << '\n';
    }
  } catch (const CLI::Success& done) {
    return FinishOutput(app.get_name(), app.exit(done, std::cout, std::cerr));
  } catch (const CLI::ParseError& error) {
    std::cerr << app.get_name() << ": " << error.what() << '\n';
    return kWrongUsage;
  }
  return std::nullopt;
}

void OpenStandardFiles() {
  for (const int file : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    if (fcntl(file, F_GETFD) >= 0) continue;
    // The lowest free number is taken, which is this one. Whoever reads the closed input or writes to the closed output
    // has to get an error.
    const int mode = file == STDIN_FILENO ? O_WRONLY : file == STDOUT_FILENO ? O_RDONLY : O_RDWR;
    static_cast<void>(open("/dev/null", mode));
  }
}

int FinishOutput(const std::string& program, int exit_code) {
  if (std::cout.flush() || IsNobodyReading(STDOUT_FILENO)) return exit_code;
  std::cerr << program << ": standard output cannot be written; is its disk full?"
            << (exit_code == 0 ? " The command itself succeeded" : "") << '\n';
  return exit_code == 0 ? 1 : exit_code;
}

}  // namespace decree::rpc
