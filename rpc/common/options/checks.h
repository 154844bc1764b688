#pragma once
// What the values of options may be. Errors name the value and what is allowed instead.

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>

#include "paxos/base/time.h"

namespace decree::rpc {

// Whole numbers from `low` to `high`.
CLI::Validator Between(int64_t low, int64_t high);
CLI::Validator AtLeast(int64_t low);
// One of these words.
CLI::Validator OneOf(const std::vector<std::string>& allowed);
// An address that can be called (host_port.h).
inline constexpr char kAddressForm[] = "HOST:PORT";
CLI::Validator Address();
// An address, or an http:// or https:// URL.
CLI::Validator Endpoint();
// Rejects different values for an option of which dropping one would change which keys are written.
CLI::Option* OnlyOnce(CLI::Option* option);
// The number of a node, or its name as `decree status` has it: 2 or n2.
CLI::Option* AddNode(CLI::App& app, const std::string& name, uint32_t& node, const std::string& what);

// Options for durations and sizes, with units (units.h) and bounds that are allowed themselves. The default is what
// `value` has.
CLI::Option* AddDuration(CLI::App& app, const std::string& name, Duration& value, const std::string& what, Duration low,
                         Duration high);
CLI::Option* AddBytes(CLI::App& app, const std::string& name, size_t& value, const std::string& what, uint64_t low,
                      uint64_t high);

// The value of an option whose default depends on the machine.
inline constexpr char kAutomatic[] = "auto";
// An option that passes `check` or is "auto", the default. `set` is called for any other value.
CLI::Option* AddAutomatic(CLI::App& app, const std::string& name, const std::string& what, const CLI::Validator& check,
                          const std::function<void(const std::string&)>& set);
CLI::Validator BytesBetween(uint64_t low, uint64_t high);

}  // namespace decree::rpc
