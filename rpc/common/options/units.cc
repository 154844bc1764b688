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

}  // namespace

bool HasUnit(const std::string& text) { return text.empty() || text.back() < '0' || text.back() > '9'; }

StatusOr<Duration> ParseDuration(const std::string& text) {
  absl::Duration parsed;
  if (!absl::ParseDuration(HasUnit(text) ? text : text + 's', &parsed) || parsed == absl::InfiniteDuration() ||
      parsed == -absl::InfiniteDuration()) {
    return absl::InvalidArgumentError(StrCat("\"", text, "\" is no duration; write it like 100ms, 5s or 2m"));
  }
  return absl::ToChronoNanoseconds(parsed);
}

std::string FormatDuration(Duration duration) { return absl::FormatDuration(absl::FromChrono(duration)); }

StatusOr<uint64_t> ParseBytes(const std::string& text) {
  uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  const std::string_view rest(end, static_cast<size_t>(text.data() + text.size() - end));
  for (const Unit& unit : kUnits) {
    if (error != std::errc() || (rest != unit.name && !(rest.empty() && unit.shift == 0))) continue;
    if (number > UINT64_MAX >> unit.shift) break;
    return number << unit.shift;
  }
  return absl::InvalidArgumentError(StrCat("\"", text, "\" is no size; write it like 100B, 64KiB, 64MiB or 1GiB"));
}

std::string FormatBytes(uint64_t bytes) {
  for (const Unit& unit : kUnits) {
    const uint64_t count = bytes >> unit.shift;
    if (count > 0 && count << unit.shift == bytes) return StrCat(count, std::string(unit.name));
  }
  return "0B";
}

}  // namespace decree::rpc
