#include "rpc/common/options/toml_file.h"

#include <algorithm>
#include <iterator>
#include <sstream>
#include <utility>

#define TOML_EXCEPTIONS 0
#include <toml++/toml.h>

#include "absl/strings/str_replace.h"
#include "rpc/common/text/text_reader.h"

namespace decree::rpc {
namespace {

Status Wrong(const std::string& path, uint32_t line, std::string_view what) {
  return absl::InvalidArgumentError(StrCat(path, ", line ", line, ": ", std::string(what)));
}

// The position of the quote that ends the string beginning at `at`; nothing if the string does not end on its line.
std::optional<size_t> EndOfString(std::string_view text, size_t at) {
  const char quote = text[at];
  for (size_t i = at + 1; i < text.size() && text[i] != '\n'; ++i) {
    if (text[i] == quote) return i;
    if (text[i] == '\\' && quote == '"') ++i;
  }
  return std::nullopt;
}

// Follows a file of `name = value` and `name = [value, value]` to tell where strings may begin.
class StringPlaces {
 public:
  // Whether a string may begin here.
  bool IsHere() const { return place_ == Place::kName || place_ == Place::kValue || place_ == Place::kElement; }
  void PassString() { place_ = place_ == Place::kName ? Place::kBehindName : BehindValue(); }
  // Passes a character outside of strings and comments.
  void Pass(char c) {
    const bool is_in_array = place_ == Place::kElement || place_ == Place::kBehindElement;
    if (c == '\n') {
      if (!is_in_array) place_ = Place::kName;
    } else if (is_in_array) {
      place_ = c == ']' ? Place::kBehindAll : c == ',' ? Place::kElement : Place::kBehindElement;
    } else if (place_ == Place::kName || place_ == Place::kBehindName) {
      place_ = c == '=' ? Place::kValue : Place::kBehindName;
    } else {
      place_ = place_ == Place::kValue && c == '[' ? Place::kElement : Place::kBehindAll;
    }
  }

 private:
  enum class Place { kName, kBehindName, kValue, kElement, kBehindElement, kBehindAll };

  Place BehindValue() const { return place_ == Place::kElement ? Place::kBehindElement : Place::kBehindAll; }

  Place place_ = Place::kName;
};

// toml++ 3.3 has undefined behaviour when it meets non-ASCII letters outside of strings and comments. So it must be
// certain where strings begin and end, and multi-line strings are refused.
Status CheckCharacters(const std::string& path, std::string_view text) {
  uint32_t line = 1;
  StringPlaces places;
  constexpr int kDotsMax = 64;
  int dots = 0;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (static_cast<unsigned char>(c) >= 0x80) {
      return Wrong(path, line, "non-ASCII characters are allowed only in quotes or comments");
    }
    // The parser recurses once for each part of a dotted name.
    dots = c == '\n' ? 0 : dots + (c == '.' ? 1 : 0);
    if (dots > kDotsMax)
      return Wrong(
          path, line,
          "the option's name has too many dots; TOML tables are not supported, so write name = value without dots");
    if (c == '"' || c == '\'') {
      const std::optional<size_t> end = EndOfString(text, i);
      if (!end.has_value()) return Wrong(path, line, "a string is not closed on its line");
      if (!places.IsHere()) return Wrong(path, line, "a quote is out of place; write name = \"value\"");
      places.PassString();
      i = *end;
    } else if (c == '#') {
      i = std::min(text.find('\n', i), text.size()) - 1;
    } else if (c != ' ' && c != '\t') {
      places.Pass(c);
      if (c == '\n') ++line;
    }
  }
  return OkStatus();
}

// The value as text; nothing if no option can have this type.
std::optional<std::string> TextOf(const toml::node& node) {
  if (const auto* text = node.as_string()) return text->get();
  if (const auto* number = node.as_integer()) return std::to_string(number->get());
  if (const auto* flag = node.as_boolean()) return flag->get() ? "true" : "false";
  if (const auto* number = node.as_floating_point()) {
    std::ostringstream text;
    text << number->get();
    return text.str();
  }
  return std::nullopt;
}

StatusOr<TomlSetting> SettingOf(const std::string& path, const toml::key& key, const toml::node& node) {
  TomlSetting setting{.name = std::string(key.str()), .values = {}, .line = key.source().begin.line};
  const auto wrong = [&] {
    return Wrong(path, setting.line,
                 StrCat(setting.name,
                        ": a value must be a number, true or false, a quoted string, or an array of these; tables are "
                        "not supported"));
  };
  const auto add = [&setting](const toml::node& value) {
    std::optional<std::string> text = TextOf(value);
    if (text.has_value()) setting.values.push_back(std::move(*text));
    return text.has_value();
  };
  if (const toml::array* const array = node.as_array()) {
    if (!std::all_of(array->begin(), array->end(), add)) return wrong();
  } else if (!add(node)) {
    return wrong();
  }
  return setting;
}

constexpr size_t kBytesMax = 1 << 20;

}  // namespace

StatusOr<std::vector<TomlSetting>> ReadTomlFile(const std::string& path) {
  const StatusOr<std::string> read = ReadTextFile(path, kBytesMax);
  if (absl::IsOutOfRange(read.status())) {
    return absl::InvalidArgumentError(StrCat(path, ": is too large for a configuration file"));
  }
  if (absl::IsInvalidArgument(read.status()))
    return absl::InvalidArgumentError(StrCat(path, ": ", read.status().message()));
  if (!read.ok()) return absl::NotFoundError(StrCat(path, ": cannot be read; give the path of a configuration file"));
  const std::string text = absl::StrReplaceAll(*read, {{"\r\n", "\n"}, {"\r", "\n"}});
  RETURN_IF_ERROR(CheckCharacters(path, text));
  const toml::parse_result parsed = toml::parse(text, path);
  if (!parsed) {
    return Wrong(path, parsed.error().source().begin.line,
                 StrCat(std::string(parsed.error().description()),
                        ". Set each option once, and put texts, and durations and sizes with a unit, in quotes, such "
                        "as \"100ms\""));
  }
  std::vector<TomlSetting> settings;
  for (const auto& [key, node] : parsed.table()) {
    ASSIGN_OR_RETURN(TomlSetting setting, SettingOf(path, key, node));
    settings.push_back(std::move(setting));
  }
  std::sort(settings.begin(), settings.end(),
            [](const TomlSetting& a, const TomlSetting& b) { return a.line < b.line; });
  return settings;
}

std::string TomlQuoted(std::string_view text) {
  std::ostringstream out;
  out << toml::toml_formatter(toml::value<std::string>(std::string(text)), toml::format_flags::none);
  return out.str();
}

}  // namespace decree::rpc
