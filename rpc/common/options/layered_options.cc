#include "rpc/common/options/layered_options.h"

#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <iostream>
#include <set>
#include <sstream>
#include <utility>

#include "rpc/common/options/arguments.h"
#include "rpc/common/options/help_format.h"

namespace decree::rpc {
namespace {

bool IsSet(const std::string& variable) {
  const char* const value = std::getenv(variable.c_str());
  return value != nullptr && *value != '\0';
}

// Whether Kubernetes derives such a name from that of a service.
bool IsOfAService(std::string_view name) {
  return name == "PORT" || name.substr(0, 5) == "PORT_" || name.substr(0, 8) == "SERVICE_";
}

bool IsPartOfAName(char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '-'; }

// The options that a text mentions, without their dashes, each once.
std::vector<std::string> NamedIn(std::string_view text) {
  std::vector<std::string> names;
  for (size_t at = text.find("--"); at != text.npos; at = text.find("--", at)) {
    at += 2;
    size_t end = at;
    while (end < text.size() && IsPartOfAName(text[end])) ++end;
    const std::string name(text.substr(at, end - at));
    if (std::find(names.begin(), names.end(), name) == names.end()) names.push_back(name);
  }
  return names;
}

// Wraps the text into comment lines.
std::string AsComment(const std::string& text) {
  constexpr size_t kWidth = 100;
  std::istringstream words(text);
  std::string out = "#";
  size_t width = 1;
  for (std::string word; words >> word;) {
    if (width + 1 + word.size() > kWidth) {
      out += "\n#";
      width = 1;
    }
    out += " " + word;
    width += 1 + word.size();
  }
  return out + '\n';
}

}  // namespace

LayeredOptions::LayeredOptions(CLI::App& app, std::string prefix, std::vector<std::string> foreign)
    : app_(app), prefix_(std::move(prefix)), foreign_(std::move(foreign)) {
  app.add_option("--config", file_, "Read options from this TOML file of name = value lines")
      ->type_name("FILE")
      ->group(kCommonOptions)
      ->envname(EnvironmentName("config"))
      ->take_last();
}

CLI::Option* LayeredOptions::Register(CLI::Option* option, const std::string& name, bool is_bare) {
  entries_.push_back({.name = name, .option = option, .is_bare = is_bare});
  // The option of a list takes one word, too, and leaves the next to the command.
  return option->envname(EnvironmentName(name))
      ->group(group_)
      ->allow_extra_args(false)
      ->multi_option_policy(option->get_items_expected_max() > 1 ? CLI::MultiOptionPolicy::TakeAll
                                                                 : CLI::MultiOptionPolicy::TakeLast);
}

CLI::Option* LayeredOptions::AddSwitch(const std::string& name, bool& value, const std::string& what) {
  const auto set = [&value](const std::string& text) { value = text == "on"; };
  CLI::Option* const option = app_.add_option_function<std::string>("--" + name, set, what);
  return Register(option->default_str(value ? "on" : "off")->check(OneOf({"on", "off"})), name, false);
}

void LayeredOptions::Deprecate(const std::string& name, CLI::Option* successor, std::string unit) {
  const auto ignore = [](const std::string&) {};
  CLI::Option* const option = app_.add_option_function<std::string>("--" + name, ignore)
                                  ->group("")
                                  ->envname(EnvironmentName(name))
                                  ->take_last();
  deprecated_[name] = {.option = option, .successor = successor, .unit = std::move(unit)};
}

std::string LayeredOptions::EnvironmentName(const std::string& name) const {
  std::string out = prefix_;
  for (const char c : name) {
    out.push_back(c == '-' ? '_' : static_cast<char>(std::toupper(static_cast<unsigned char>(c))));
  }
  return out;
}

const LayeredOptions::Entry* LayeredOptions::Find(std::string_view name) const {
  const auto found =
      std::find_if(entries_.begin(), entries_.end(), [name](const Entry& entry) { return entry.name == name; });
  return found == entries_.end() ? nullptr : &*found;
}

// ---- Reading ----

std::optional<int> LayeredOptions::Parse(const std::vector<std::string>& arguments, std::ostream& out,
                                         std::ostream& err) {
  arguments_ = arguments;
  try {
    const std::vector<std::string> warnings = ParseArguments(app_, arguments);
    const bool has_commands = !app_.get_subcommands([](const CLI::App*) { return true; }).empty();
    if (has_commands && app_.get_subcommands().empty())
      return Refuse("a command must be given; --help lists them", err);
    for (const Status& read : {CheckEnvironment(), ReadFile()}) {
      if (!read.ok()) return Refuse(std::string(read.message()), err);
    }
    ApplyDeprecated();
    for (const std::string& warning : warnings) err << app_.get_name() << ": warning: " << warning << '\n';
  } catch (const CLI::Success& done) {
    return app_.exit(done, out, err);
  } catch (const CLI::ParseError& error) {
    return Refuse(error.what(), err);
  }
  WarnOfDeprecated(err);
  WarnOfUnknownEnvironment(err);
  return std::nullopt;
}

Status LayeredOptions::CheckEnvironment() const {
  for (const Entry& entry : entries_) {
    const std::string variable = EnvironmentName(entry.name);
    const char* const value = std::getenv(variable.c_str());
    if (entry.option->count() > 0 || value == nullptr) continue;
    if (*value != '\0') {
      // Since 2.4, CLI11 silently skips a variable that fails its check, and checks a list before splitting it.
      entry.option->add_result(value);
      entry.option->run_callback();
    } else if (entry.option->get_items_expected_max() > 1) {
      // An empty variable counts as none. For a list that would be a surprise: the program would use another one.
      return absl::InvalidArgumentError(
          StrCat(variable, " is set in the environment, but empty; unset it, or give at least one value"));
    }
  }
  return OkStatus();
}

Status LayeredOptions::ReadFile() {
  if (file_.empty()) return OkStatus();
  ASSIGN_OR_RETURN(const std::vector<TomlSetting> settings, ReadTomlFile(file_));
  for (const TomlSetting& setting : settings) {
    if (const auto old = deprecated_.find(setting.name); old != deprecated_.end()) {
      lines_[setting.name] = setting.line;
      if (old->second.option->count() == 0) old->second.option->add_result(setting.values);
      continue;
    }
    const Entry* const entry = Find(setting.name);
    if (entry == nullptr) {
      return absl::InvalidArgumentError(
          StrCat(file_, ", line ", setting.line, ": ", setting.name, " is not an option; --help lists them all"));
    }
    // It counts as none, like an empty variable; an empty list would be a surprise here, too.
    const bool is_list = entry->option->get_items_expected_max() > 1;
    if (!is_list && setting.values == std::vector<std::string>{""}) continue;
    lines_[setting.name] = setting.line;
    if (entry->option->count() > 0) continue;  // a flag or the environment takes precedence
    if (setting.values.size() != 1 && !is_list) {
      return absl::InvalidArgumentError(
          StrCat(file_, ", line ", setting.line, ": ", setting.name, " takes one value, not an array"));
    }
    entry->option->add_result(setting.values);
    entry->option->run_callback();
  }
  return OkStatus();
}

void LayeredOptions::ApplyDeprecated() {
  for (const auto& [name, old] : deprecated_) {
    if (old.successor == nullptr || old.option->count() == 0) continue;
    const std::string& new_name = old.successor->get_lnames().front();
    if (LayerOf(name) <= LayerOf(new_name)) continue;
    old_names_[new_name] = name;
    old.successor->clear();
    const std::string& value = old.option->results().back();
    old.successor->add_result(HasUnit(value) ? value : value + old.unit);
    old.successor->run_callback();
  }
}

void LayeredOptions::WarnOfDeprecated(std::ostream& err) const {
  std::string advice;
  for (const auto& [name, old] : deprecated_) {
    if (old.option->count() == 0) continue;
    advice += StrCat(advice.empty() ? "--" : "; --", name);
    if (LayerOf(name) == Layer::kEnvironment) advice += StrCat(" (", EnvironmentName(name), ")");
    if (LayerOf(name) == Layer::kFile) advice += StrCat(" (", file_, ", line ", lines_.at(name), ")");
    if (old.successor == nullptr) {
      advice += " is not needed any more, and is ignored";
    } else if (!old_names_.contains(old.successor->get_lnames().front())) {
      advice += StrCat(" is deprecated, and is ignored because ", old.successor->get_name(), " is set");
    } else {
      advice += StrCat(" is deprecated, write ", old.successor->get_name(), " ", old.successor->results().back());
    }
  }
  if (!advice.empty()) err << app_.get_name() << ": warning: " << advice << '\n';
}

bool LayeredOptions::LacksUnit(const Entry& entry) {
  return entry.with_unit != nullptr && entry.option->count() > 0 && !HasUnit(entry.option->results().back());
}

void LayeredOptions::WarnOfMissingUnits(std::ostream& err) const {
  for (const Entry& entry : entries_) {
    if (!LacksUnit(entry) || entry.option->results().back() == "0") continue;
    err << app_.get_name() << ": warning: --" << entry.name << ' ' << entry.option->results().back()
        << " has no unit and is read as " << entry.with_unit() << "; it is " << SourceOf(entry) << '\n';
  }
}

void LayeredOptions::WarnOfUnknownEnvironment(std::ostream& err) const {
  std::set<std::string> known(foreign_.begin(), foreign_.end());
  known.insert(EnvironmentName("config"));
  for (const Entry& entry : entries_) known.insert(EnvironmentName(entry.name));
  for (const auto& [name, old] : deprecated_) known.insert(EnvironmentName(name));
  for (char** variable = environ; variable != nullptr && *variable != nullptr; ++variable) {
    const std::string_view text(*variable);
    if (text.substr(0, prefix_.size()) != prefix_) continue;
    const std::string name(text.substr(0, text.find('=')));
    if (known.count(name) > 0 || IsOfAService(name.substr(prefix_.size()))) continue;
    err << app_.get_name() << ": warning: " << name
        << " is set in the environment, but there is no such option; --help lists them all\n";
  }
}

// ---- Telling ----

LayeredOptions::Layer LayeredOptions::LayerOf(const std::string& name) const {
  const std::string flag = "--" + name;
  const bool is_flag = std::any_of(arguments_.begin(), arguments_.end(), [&](const std::string& word) {
    return word == flag || word.compare(0, flag.size() + 1, flag + "=") == 0;
  });
  if (is_flag) return Layer::kFlag;
  if (IsSet(EnvironmentName(name))) return Layer::kEnvironment;
  return lines_.contains(name) ? Layer::kFile : Layer::kDefault;
}

std::string LayeredOptions::SourceOf(const Entry& entry) const {
  const auto old = old_names_.find(entry.name);
  const std::string& name = old == old_names_.end() ? entry.name : old->second;
  const std::string set = name == entry.name ? "set" : StrCat("set as ", name);
  switch (LayerOf(name)) {
    case Layer::kFlag:
      return StrCat(set, " on the command line");
    case Layer::kEnvironment:
      return StrCat(set, " in the environment, ", EnvironmentName(name));
    case Layer::kFile:
      return StrCat(set, " in ", file_, ", line ", lines_.at(name));
    case Layer::kDefault:
      break;
  }
  return "not set, so its default applies";
}

int LayeredOptions::Refuse(std::string_view text, std::ostream& err) const {
  err << app_.get_name() << ": " << text << '\n';
  for (const std::string& name : NamedIn(text)) {
    const Entry* const entry = Find(name);
    if (entry == nullptr || entry->option->count() == 0) continue;
    err << "  --" << name << " is " << SourceOf(*entry) << '\n';
  }
  return kWrongUsage;
}

std::string LayeredOptions::TomlLineOf(const Entry& entry) const {
  const auto written = [&entry](const std::string& value) {
    return entry.is_bare && value != kAutomatic ? value : TomlQuoted(value);
  };
  const bool is_list = entry.option->get_items_expected_max() > 1;
  const bool is_set = entry.option->count() > 0;
  std::vector<std::string> values;
  if (LacksUnit(entry)) {
    values = {entry.with_unit()};
  } else if (is_set) {
    values = entry.option->reduced_results();
  } else if (is_list) {
    // CLI11 prints the default of a list as [a,b].
    const std::string text = entry.option->get_default_str();
    values = CLI::detail::split(text.substr(1, text.size() - 2), ',');
  } else {
    values = {entry.option->get_default_str()};
  }
  std::string line;
  // An option without a default is written as a comment.
  if (!is_set && (values[0].empty() || values[0] == "0")) line = "# ";
  line += entry.name + " = ";
  if (!is_list) return line + written(values[0]);
  line += '[';
  for (size_t i = 0; i < values.size(); ++i) line += (i == 0 ? "" : ", ") + written(values[i]);
  return line + ']';
}

std::string LayeredOptions::ToToml() const {
  std::string out;
  for (const Entry& entry : entries_) {
    const ValueText value = DescribeValue(*entry.option);
    const std::string form = value.type == kAddressForm ? value.type : value.allowed;
    out += StrCat(AsComment(entry.option->get_description()), "# ", form, form.empty() ? "" : "; ", SourceOf(entry),
                  "\n", TomlLineOf(entry), "\n\n");
  }
  out.pop_back();
  return out;
}

}  // namespace decree::rpc
