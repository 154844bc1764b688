#include "rpc/common/options/checks.h"

#include <algorithm>
#include <charconv>
#include <functional>
#include <system_error>

#include "rpc/common/host_port.h"
#include "rpc/common/options/units.h"

namespace decree::rpc {
namespace {

// "a", "a or b", "a, b or c".
std::string ListOf(const std::vector<std::string>& words) {
  std::string list;
  for (size_t i = 0; i < words.size(); ++i) {
    if (i > 0) list += i + 1 == words.size() ? " or " : ", ";
    list += words[i];
  }
  return list;
}

template <typename Quantity>
CLI::Validator QuantityBetween(Quantity low, Quantity high, StatusOr<Quantity> (*parse)(const std::string&),
                               std::string (*format)(Quantity)) {
  const std::string range = StrCat(format(low), " to ", format(high));
  const auto check = [=](const std::string& text) -> std::string {
    const StatusOr<Quantity> parsed = parse(text);
    if (!parsed.ok()) return StrCat(std::string(parsed.status().message()), "; it must be ", range);
    // What a number without a unit means may be the surprise.
    const std::string meant = format(*parsed) == text ? "" : StrCat(", which is ", format(*parsed), ",");
    if (*parsed < low || *parsed > high) return StrCat(text, meant, " is not allowed; it must be ", range);
    return {};
  };
  return {check, range};
}

// An option whose text `parse` turns into a quantity, and `format` back into text.
template <typename Value, typename Quantity>
CLI::Option* AddQuantity(CLI::App& app, const std::string& name, Value& value, const std::string& what,
                         const char* type, Quantity low, Quantity high, StatusOr<Quantity> (*parse)(const std::string&),
                         std::string (*format)(Quantity)) {
  // It is called for a text that has passed the check.
  const std::function<void(const std::string&)> set = [&value, parse](const std::string& text) {
    value = static_cast<Value>(*parse(text));
  };
  return app.add_option_function<std::string>(name, set, what)
      ->type_name(type)
      ->default_str(format(static_cast<Quantity>(value)))
      ->check(QuantityBetween(low, high, parse, format));
}

CLI::Validator WholeNumber(int64_t low, int64_t high, const std::string& range) {
  return CLI::Validator(
      [low, high, range](const std::string& text) -> std::string {
        int64_t value = 0;
        const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
        if (error == std::errc::result_out_of_range) return StrCat(text, " is too large; it must be ", range);
        if (error != std::errc() || end != text.data() + text.size()) {
          return StrCat("\"", text, "\" is not a whole number; it must be ", range);
        }
        if (value < low || value > high) return StrCat(text, " is not allowed; it must be ", range);
        return {};
      },
      range);
}

}  // namespace

CLI::Validator Between(int64_t low, int64_t high) { return WholeNumber(low, high, StrCat(low, " to ", high)); }

CLI::Validator AtLeast(int64_t low) { return WholeNumber(low, INT64_MAX, StrCat(low, " or more")); }

CLI::Validator OneOf(const std::vector<std::string>& allowed) {
  return CLI::Validator(
      [allowed](const std::string& text) -> std::string {
        if (std::find(allowed.begin(), allowed.end(), text) != allowed.end()) return {};
        return StrCat("\"", text, "\" is not allowed; it must be ", ListOf(allowed));
      },
      ListOf(allowed));
}

CLI::Validator Address() {
  return CLI::Validator([](const std::string& text) { return AddressProblem(text); }, kAddressForm);
}

CLI::Validator Endpoint() {
  return CLI::Validator([](const std::string& text) { return AddressProblem(EndpointAddress(text)); }, kAddressForm);
}

CLI::Option* OnlyOnce(CLI::Option* option) {
  const auto check = [option](const std::string& value) -> std::string {
    return value == option->results().front() ? ""
                                              : "the option is given more than once; give one value for each command";
  };
  return option->check(CLI::Validator(check, ""));
}

CLI::Option* AddNode(CLI::App& app, const std::string& name, uint32_t& node, const std::string& what) {
  const auto take_number = [](std::string& text) -> std::string {
    std::string number = text.substr(text.starts_with('n') ? 1 : 0);
    if (!Between(1, UINT32_MAX)(number).empty()) {
      return StrCat("\"", text, "\" is not a node; give its name or number, such as n2 or 2");
    }
    text = number.substr(number.find_first_not_of('0'));
    return {};
  };
  return app.add_option(name, node, what)->transform(CLI::Validator(take_number, ""));
}

CLI::Option* AddDuration(CLI::App& app, const std::string& name, Duration& value, const std::string& what, Duration low,
                         Duration high) {
  return AddQuantity<Duration, Duration>(app, name, value, what, "DURATION", low, high, &ParseDuration,
                                         &FormatDuration);
}

CLI::Option* AddBytes(CLI::App& app, const std::string& name, size_t& value, const std::string& what, uint64_t low,
                      uint64_t high) {
  return AddQuantity<size_t, uint64_t>(app, name, value, what, "SIZE", low, high, &ParseBytes, &FormatBytes);
}

CLI::Validator BytesBetween(uint64_t low, uint64_t high) {
  return QuantityBetween<uint64_t>(low, high, &ParseBytes, &FormatBytes);
}

CLI::Option* AddAutomatic(CLI::App& app, const std::string& name, const std::string& what, const CLI::Validator& check,
                          const std::function<void(const std::string&)>& set) {
  const std::function<void(const std::string&)> set_unless_automatic = [set](const std::string& text) {
    if (text != kAutomatic) set(text);
  };
  const auto check_unless_automatic = [check](std::string text) {
    const std::string problem = text == kAutomatic ? "" : check(text);
    return problem.empty() ? problem : StrCat(problem, ", or ", kAutomatic);
  };
  return app.add_option_function<std::string>(name, set_unless_automatic, what)
      ->default_str(kAutomatic)
      ->check(CLI::Validator(check_unless_automatic, StrCat(check.get_description(), ", or ", kAutomatic)));
}

}  // namespace decree::rpc
