#include "rpc/common/options/help_format.h"

#include <functional>
#include <sstream>
#include <utility>

#include "paxos/base/status.h"
#include "rpc/common/options/checks.h"

namespace decree::rpc {
namespace {

constexpr size_t kNameWidth = 28;
constexpr size_t kTextWidth = 100 - kNameWidth;
// CLI11's headings for commands and options that were given none.
constexpr char kDefaultCommandGroup[] = "Subcommands";
constexpr char kDefaultOptionGroup[] = "Options";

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
  // CLI11 writes a list as [a,b].
  if (text.fallback.starts_with('[')) text.fallback = text.fallback.substr(1, text.fallback.size() - 2);
  return text;
}

void GroupNewCommands(CLI::App& app, const std::string& heading) {
  for (CLI::App* const command : app.get_subcommands([](CLI::App*) { return true; })) {
    if (command->get_group() == kDefaultCommandGroup) command->group(heading);
  }
}

HelpFormat::HelpFormat(Inherit inherit) : inherit_(inherit) {
  column_width(kNameWidth);
  label("SUBCOMMAND", "COMMAND");
  label("SUBCOMMANDS", "COMMAND");
  label("Positionals", "Arguments");
}

std::string HelpFormat::make_help(const CLI::App* app, std::string name, CLI::AppFormatMode mode) const {
  if (mode == CLI::AppFormatMode::Sub) return make_expanded(app);
  const std::string footer = app->get_footer();
  return StrCat(app->get_description(), "\n", make_usage(app, std::move(name)), ListCommands(*app),
                make_positionals(app), ListOptions(*app), ListInheritedOptions(*app),
                footer.empty() ? "" : StrCat("\n", footer, "\n"));
}

std::string HelpFormat::ListCommands(const CLI::App& app) const {
  std::string text;
  std::string heading;
  for (const CLI::App* const command : app.get_subcommands(std::not_fn(IsOptionGroup))) {
    if (command->get_group() != heading) {
      heading = command->get_group();
      text += StrCat("\n", heading == kDefaultCommandGroup ? "Commands" : heading, ":\n");
    }
    text += make_subcommand(command);
  }
  return text;
}

std::string HelpFormat::ListGroup(const CLI::App& app, const std::string& heading) const {
  const auto options = app.get_options(
      [&heading](const auto* option) { return option->nonpositional() && option->get_group() == heading; });
  // Options without a heading are hidden.
  return heading.empty() || options.empty() ? "" : make_group(heading, false, options);
}

std::string HelpFormat::ListOptions(const CLI::App& app) const {
  std::string text;
  for (const std::string& heading : app.get_groups()) text += ListGroup(app, heading);
  for (const CLI::App* const group : app.get_subcommands(IsOptionGroup)) text += make_expanded(group);
  return text;
}

std::string HelpFormat::ListInheritedOptions(const CLI::App& command) const {
  const CLI::App* program = &command;
  while (program->get_parent() != nullptr) program = program->get_parent();
  if (program == &command) return "";
  if (inherit_ == Inherit::kCommonOptions) return ListGroup(*program, kCommonOptions);
  std::string text;
  for (const std::string& heading : program->get_groups()) {
    if (heading != kDefaultOptionGroup) text += ListGroup(*program, heading);
  }
  return text;
}

std::string HelpFormat::make_option_opts(const CLI::Option* option) const {
  // The name of a positional argument says what it takes.
  const std::string type = option->get_positional() ? "" : DescribeValue(*option).type;
  return type.empty() ? "" : " " + type;
}

std::string HelpFormat::make_option_desc(const CLI::Option* option) const {
  const ValueText value = DescribeValue(*option);
  std::string notes = value.allowed;
  const bool is_none = value.fallback.empty() || (value.type == "NUMBER" && value.fallback == "0");
  if (!is_none) notes += StrCat(notes.empty() ? "" : "; ", "default: ", value.fallback);
  return Wrap(notes.empty() ? option->get_description() : StrCat(option->get_description(), " [", notes, "]"));
}

std::string HelpFormat::make_subcommand(const CLI::App* command) const {
  std::ostringstream out;
  CLI::detail::format_help(out, command->get_name(), Wrap(command->get_description()), get_column_width());
  return out.str();
}

std::string HelpFormat::make_expanded(const CLI::App* group) const {
  const auto is_shown = [group](const CLI::Option* option) { return option != group->get_help_ptr(); };
  return make_group(group->get_description(), false, group->get_options(is_shown));
}

}  // namespace decree::rpc
