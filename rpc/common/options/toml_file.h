#pragma once
// Reads a TOML file of options: `name = value` lines, without tables.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "paxos/base/status.h"

namespace decree::rpc {

struct TomlSetting {
  std::string name;
  // The value, or the elements of an array, as they would be written on a command line.
  std::vector<std::string> values;
  uint32_t line = 0;  // from 1
};

// The file's settings, in order. kNotFound if it cannot be read; kInvalidArgument, with path, line and reason, if it is
// malformed.
StatusOr<std::vector<TomlSetting>> ReadTomlFile(const std::string& path);

// The string as a TOML literal, with quotes.
std::string TomlQuoted(std::string_view text);

}  // namespace decree::rpc
