#include "rpc/common/options/units.h"

#include <array>
#include <charconv>
#include <string_view>
#include <system_error>

#include "absl/time/time.h"

namespace decree::rpc {
namespace {

struct Unit {
  std::string_view name;
  int shift;
};

constexpr std::array<Unit, 5> kUnits = {{{"TiB", 40}, {"GiB", 30}, {"MiB", 20}, {"KiB", 10}, {"B", 0}}};

// 0 if the text is not a unit. As in Kubernetes, the B is optional, and a unit without an i is decimal.
uint64_t BytesPerUnit(std::string_view unit) {
  if (unit.ends_with('B')) unit.remove_suffix(1);
  if (unit.empty()) return 1;
  const size_t power = std::string_view("KMGT").find(unit == "k" ? 'K' : unit.front());
  const bool is_binary = unit.substr(1) == "i";
  if (power == std::string_view::npos || (unit.size() > 1 && !is_binary)) return 0;
  uint64_t bytes = 1;
  for (size_t i = 0; i <= power; ++i) bytes *= is_binary ? 1024 : 1000;
  return bytes;
}

// Like absl::ParseDuration, but the text may start with days.
bool ParseWithDays(const std::string& text, absl::Duration* parsed) {
  const size_t unit = text.find_first_not_of("0123456789.");
  if (unit == std::string::npos || text[unit] != 'd') return absl::ParseDuration(text, parsed);
  absl::Duration hours;
  if (!absl::ParseDuration(text.substr(0, unit) + 'h', &hours) ||
      !absl::ParseDuration("0h" + text.substr(unit + 1), parsed))
    return false;
  *parsed += 24 * hours;
  return true;
}

}  // namespace

bool HasUnit(const std::string& text) { return text.empty() || text.back() < '0' || text.back() > '9'; }

StatusOr<Duration> ParseDuration(const std::string& text) {
  absl::Duration parsed;
  if (!ParseWithDays(HasUnit(text) ? text : text + 's', &parsed) || parsed == absl::InfiniteDuration() ||
      parsed == -absl::InfiniteDuration()) {
    return absl::InvalidArgumentError(StrCat("\"", text, "\" is not a duration; write it like 100ms, 5s, 2m or 7d"));
  }
  return absl::ToChronoNanoseconds(parsed);
}

std::string FormatDuration(Duration duration) { return absl::FormatDuration(absl::FromChrono(duration)); }

StatusOr<uint64_t> ParseBytes(const std::string& text) {
  uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  const std::string_view rest(end, static_cast<size_t>(text.data() + text.size() - end));
  const uint64_t unit = BytesPerUnit(rest);
  if (error == std::errc() && unit != 0 && number <= UINT64_MAX / unit) return number * unit;
  return absl::InvalidArgumentError(StrCat("\"", text, "\" is not a size; write it like 100B, 64KiB, 64MiB or 1GiB"));
}

std::string FormatBytes(uint64_t bytes) {
  for (const Unit& unit : kUnits) {
    const uint64_t count = bytes >> unit.shift;
    if (count > 0 && count << unit.shift == bytes) return StrCat(count, std::string(unit.name));
  }
  return "0B";
}

}  // namespace decree::rpc
