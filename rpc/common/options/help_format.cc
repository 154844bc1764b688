#include "rpc/common/options/help_format.h"

#include <algorithm>
#include <functional>
#include <sstream>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_replace.h"
#include "paxos/base/status.h"
#include "rpc/common/options/checks.h"

namespace decree::rpc {
namespace {

constexpr size_t kNameWidth = 28;
constexpr size_t kTextWidth = 100 - kNameWidth;
// CLI11's headings for commands and options that were given none.
constexpr char kDefaultCommandGroup[] = "Subcommands";
constexpr char kDefaultOptionGroup[] = "Options";
constexpr char kArgumentsHeading[] = "Arguments";

// CLI11 represents a group of mutually exclusive options as a command without a name.
bool IsOptionGroup(const CLI::App* command) { return command->get_name().empty(); }

std::string Wrap(const std::string& text) {
  std::istringstream words(text);
  std::string out;
  size_t width = 0;
  for (std::string word; words >> word;) {
    const bool is_full = width + 1 + word.size() > kTextWidth;
    if (!out.empty()) out += is_full ? '\n' : ' ';
    width = is_full ? word.size() : width + 1 + word.size();
    out += word;
  }
  return out;
}

// Newer versions of CLI11 write their default headings in capitals.
bool IsDefault(const std::string& heading, const char* name) { return absl::EqualsIgnoreCase(heading, name); }

// A name and its description, in two columns.
std::string Row(const std::string& name, const std::string& description) {
  const std::string new_line = "\n" + std::string(kNameWidth, ' ');
  std::string row = "  " + name;
  if (description.empty()) return row + "\n";
  row += row.size() < kNameWidth ? std::string(kNameWidth - row.size(), ' ') : new_line;
  return StrCat(row, absl::StrReplaceAll(description, {{"\n", new_line}}), "\n");
}

std::string DescriptionOf(const CLI::Option* option) {
  const ValueText value = DescribeValue(*option);
  std::string notes = value.allowed;
  const bool is_none = value.fallback.empty() || (value.type == "NUMBER" && value.fallback == "0");
  if (!is_none) notes += StrCat(notes.empty() ? "" : "; ", "default: ", value.fallback);
  return Wrap(notes.empty() ? option->get_description() : StrCat(option->get_description(), " [", notes, "]"));
}

std::string ListUnder(const std::string& heading, const std::vector<const CLI::Option*>& options) {
  std::string text = StrCat("\n", heading, ":\n");
  for (const CLI::Option* const option : options) {
    // The name of a positional argument says what it takes.
    const bool is_positional = heading == kArgumentsHeading || !option->nonpositional();
    const std::string type = option->get_positional() ? "" : DescribeValue(*option).type;
    text += Row(StrCat(option->get_name(is_positional, !is_positional), type.empty() ? "" : " ", type),
                DescriptionOf(option));
  }
  return text;
}

// A group of mutually exclusive options, under its description.
std::string ListOptionGroup(const CLI::App& group) {
  const auto is_shown = [&group](const CLI::Option* option) { return option != group.get_help_ptr(); };
  return ListUnder(group.get_description(), group.get_options(is_shown));
}

std::vector<const CLI::Option*> ArgumentsOf(const CLI::App& app) {
  return app.get_options([](const CLI::Option* option) { return option->get_positional(); });
}

std::string UsageOf(const CLI::App& app, const std::string& name) {
  std::string usage = StrCat("Usage: ", name, " [OPTIONS]");
  for (const CLI::Option* const argument : ArgumentsOf(app)) {
    const std::string word = StrCat(argument->get_name(true), argument->get_expected_max() > 1 ? "..." : "");
    usage += argument->get_required() ? StrCat(" ", word) : StrCat(" [", word, "]");
  }
  if (!app.get_subcommands(std::not_fn(IsOptionGroup)).empty()) {
    usage += app.get_require_subcommand_min() == 0 ? " [COMMAND]" : " COMMAND";
  }
  return usage + "\n";
}

std::string ListCommands(const CLI::App& app) {
  std::string text;
  std::string heading;
  for (const CLI::App* const command : app.get_subcommands(std::not_fn(IsOptionGroup))) {
    if (command->get_group() != heading) {
      heading = command->get_group();
      text += StrCat("\n", IsDefault(heading, kDefaultCommandGroup) ? "Commands" : heading, ":\n");
    }
    text += Row(command->get_name(), Wrap(command->get_description()));
  }
  return text;
}

std::string ListGroup(const CLI::App& app, const std::string& heading) {
  // Newer versions of CLI11 count the options of the program among those of its commands.
  const CLI::App* const parent = app.get_parent();
  const auto inherited = parent == nullptr ? std::vector<const CLI::Option*>() : parent->get_options();
  const auto options = app.get_options([&](const CLI::Option* option) {
    return option->nonpositional() && option->get_group() == heading && std::ranges::count(inherited, option) == 0;
  });
  // Options without a heading are hidden.
  return heading.empty() || options.empty()
             ? ""
             : ListUnder(IsDefault(heading, kDefaultOptionGroup) ? kDefaultOptionGroup : heading, options);
}

std::string ListOptions(const CLI::App& app) {
  std::string text;
  for (const std::string& heading : app.get_groups()) text += ListGroup(app, heading);
  for (const CLI::App* const group : app.get_subcommands(IsOptionGroup)) text += ListOptionGroup(*group);
  return text;
}

}  // namespace

ValueText DescribeValue(const CLI::Option& option) {
  // TEXT, or INT:1 to 10.
  const std::string name = option.get_type_name();
  const size_t colon = name.find(':');
  ValueText text{.type = name.substr(0, colon), .allowed = colon == name.npos ? "" : name.substr(colon + 1)};
  if (text.allowed == kAddressForm) text = {.type = kAddressForm, .allowed = ""};
  if (text.type == "INT" || text.type == "UINT" || text.type == "FLOAT") text.type = "NUMBER";
  if (text.type.empty()) return {};
  text.fallback = option.get_default_str();
  // CLI11 writes a list as [a,b], and an empty one as [] or {}.
  if (text.fallback.starts_with('[') || text.fallback == "{}")
    text.fallback = text.fallback.substr(1, text.fallback.size() - 2);
  return text;
}

void GroupNewCommands(CLI::App& app, const std::string& heading) {
  for (CLI::App* const command : app.get_subcommands([](CLI::App*) { return true; })) {
    if (IsDefault(command->get_group(), kDefaultCommandGroup)) command->group(heading);
  }
}

std::string HelpFormat::make_help(const CLI::App* app, std::string name, CLI::AppFormatMode mode) const {
  if (mode == CLI::AppFormatMode::Sub) return ListOptionGroup(*app);
  const std::vector<const CLI::Option*> arguments = ArgumentsOf(*app);
  const std::string footer = app->get_footer();
  return StrCat(app->get_description(), "\n", UsageOf(*app, name), ListCommands(*app),
                arguments.empty() ? "" : ListUnder(kArgumentsHeading, arguments), ListOptions(*app),
                ListInheritedOptions(*app), footer.empty() ? "" : StrCat("\n", footer, "\n"));
}

std::string HelpFormat::ListInheritedOptions(const CLI::App& command) const {
  const CLI::App* program = &command;
  while (program->get_parent() != nullptr) program = program->get_parent();
  if (program == &command) return "";
  if (inherit_ == Inherit::kCommonOptions) return ListGroup(*program, kCommonOptions);
  std::string text;
  for (const std::string& heading : program->get_groups()) {
    if (!IsDefault(heading, kDefaultOptionGroup)) text += ListGroup(*program, heading);
  }
  return text;
}

}  // namespace decree::rpc
