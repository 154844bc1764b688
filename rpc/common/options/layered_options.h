#pragma once
// A program's options. Each may be given as a flag (--heartbeat 100ms), in the environment (DECREED_HEARTBEAT=100ms),
// or in the TOML file that --config names (heartbeat = "100ms"). Flags take precedence over the environment, and that
// over the file.
//
// A wrong value is refused with the option's name, the value, what is allowed, and where it was set.

#include <cstdint>
#include <functional>
#include <iosfwd>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>

#include "paxos/base/status.h"
#include "paxos/base/time.h"
#include "rpc/common/options/checks.h"
#include "rpc/common/options/help_format.h"
#include "rpc/common/options/toml_file.h"
#include "rpc/common/options/units.h"

namespace decree::rpc {

class LayeredOptions {
 public:
  // `app` must outlive this object. `prefix` begins the names of environment variables, as in DECREED_; those in
  // `foreign` begin so too, but are ignored.
  LayeredOptions(CLI::App& app, std::string prefix, std::vector<std::string> foreign = {});

  // Lists the options that are added from now on under this heading of --help, instead of kCommonOptions.
  void BeginGroup(std::string heading) { group_ = std::move(heading); }

  // Adds an option. Its default is the current `value`.
  template <typename T>
  CLI::Option* Add(const std::string& name, T& value, const std::string& what) {
    return Register(app_.add_option("--" + name, value, what)->capture_default_str(), name, std::is_arithmetic_v<T>);
  }
  // Add a duration or a size, from `low` to `high`.
  void AddDuration(const std::string& name, Duration& value, const std::string& what, Duration low, Duration high) {
    Register(rpc::AddDuration(app_, "--" + name, value, what, low, high), name, false);
    entries_.back().with_unit = [&value] { return FormatDuration(value); };
  }
  void AddBytes(const std::string& name, size_t& value, const std::string& what, uint64_t low, uint64_t high) {
    Register(rpc::AddBytes(app_, "--" + name, value, what, low, high), name, false);
    entries_.back().with_unit = [&value] { return FormatBytes(value); };
  }
  // The same for options whose default is called "auto", because the current `value` depends on the machine.
  void AddAutomaticBytes(const std::string& name, size_t& value, const std::string& what, uint64_t low, uint64_t high) {
    const auto set = [&value](const std::string& text) { value = *ParseBytes(text); };
    Register(AddAutomatic(app_, "--" + name, what, BytesBetween(low, high), set)->type_name("SIZE"), name, false);
    entries_.back().with_unit = [&value] { return FormatBytes(value); };
  }
  template <typename Count>
  void AddAutomaticCount(const std::string& name, Count& value, const std::string& what, int64_t low, int64_t high) {
    const auto set = [&value](const std::string& text) { value = static_cast<Count>(std::stoll(text)); };
    Register(AddAutomatic(app_, "--" + name, what, Between(low, high), set)->type_name("NUMBER"), name, true);
  }
  // Adds an option that is "on" or "off".
  CLI::Option* AddSwitch(const std::string& name, bool& value, const std::string& what);
  CLI::Option* AddFlag(const std::string& name, bool& value, const std::string& what) {
    return Register(app_.add_flag("--" + name, value, what)->default_str("false"), name, true);
  }

  // Accepts an option of an earlier version, hidden from --help and with a warning. Its value, with `unit` appended,
  // goes to `successor`; without a successor it is ignored.
  void Deprecate(const std::string& name, CLI::Option* successor = nullptr, std::string unit = "");

  // Reads flags, environment and file. If the app has commands, one of them must be given. Returns nothing if the
  // program may go on, otherwise its exit code: 0 after --help or --version (written to `out`), 2 after an error
  // (written to `err`).
  std::optional<int> Parse(const std::vector<std::string>& arguments, std::ostream& out, std::ostream& err);
  // Prints the error, and where each option was set that the text mentions; returns 2.
  int Refuse(std::string_view text, std::ostream& err) const;
  // Prints a warning for each duration or size that was given as a bare number other than 0.
  void WarnOfMissingUnits(std::ostream& err) const;
  // All options with their effective values, as a file for --config.
  std::string ToToml() const;

 private:
  struct Entry {
    std::string name;
    CLI::Option* option;
    bool is_bare;                                      // written without quotes
    std::function<std::string()> with_unit = nullptr;  // formats the value of a duration or size
  };
  struct Deprecated {
    CLI::Option* option;
    CLI::Option* successor;
    std::string unit;
  };
  // In ascending precedence.
  enum class Layer { kDefault, kFile, kEnvironment, kFlag };

  CLI::Option* Register(CLI::Option* option, const std::string& name, bool is_bare);
  std::string EnvironmentName(const std::string& name) const;
  const Entry* Find(std::string_view name) const;
  Layer LayerOf(const std::string& name) const;
  static bool LacksUnit(const Entry& entry);
  std::string SourceOf(const Entry& entry) const;
  std::string TomlLineOf(const Entry& entry) const;
  Status CheckEnvironment() const;
  Status ReadFile();
  void ApplyDeprecated();
  void WarnOfDeprecated(std::ostream& err) const;
  void WarnOfUnknownEnvironment(std::ostream& err) const;

  CLI::App& app_;
  const std::string prefix_;
  const std::vector<std::string> foreign_;
  std::string group_ = kCommonOptions;
  std::vector<Entry> entries_;
  std::map<std::string, Deprecated, std::less<>> deprecated_;
  std::map<std::string, std::string> old_names_;  // by the option that got its value under such a name
  std::string file_;
  std::vector<std::string> arguments_;
  std::map<std::string, uint32_t, std::less<>> lines_;  // the line at which the file sets each option
};

}  // namespace decree::rpc
