#pragma once
// Formats --help for people: what each option takes, what it is for, what is allowed, and the default, in lines that
// fit a terminal. The completion in `deploy/` reads it, too.

#include <string>

#include <CLI/CLI.hpp>

namespace decree::rpc {

// What an option takes.
struct ValueText {
  std::string type;      // "NUMBER"; empty for a flag
  std::string allowed;   // "1 to 1000"; empty if anything is
  std::string fallback;  // the default; empty if there is none
};
ValueText DescribeValue(const CLI::Option& option);

// The heading of a program's options that apply to all of its commands.
inline constexpr char kCommonOptions[] = "Common options";

// Lists the commands of `app` that have no heading yet under `heading`, which must end in "commands".
void GroupNewCommands(CLI::App& app, const std::string& heading);

// Does all of the layout itself, because that of CLI11 changes between versions.
class HelpFormat : public CLI::FormatterBase {
 public:
  // Which of the program's options the help of a command repeats.
  enum class Inherit { kCommonOptions, kAllOptions };

  explicit HelpFormat(Inherit inherit = Inherit::kCommonOptions) : inherit_(inherit) {}

  // Commands, arguments, options by group, then the footer.
  std::string make_help(const CLI::App* app, std::string name, CLI::AppFormatMode mode) const override;

 private:
  std::string ListInheritedOptions(const CLI::App& command) const;

  Inherit inherit_;
};

}  // namespace decree::rpc
