#pragma once
// Durations and sizes as people write them, the same in every program.

#include <cstdint>
#include <string>

#include "paxos/base/status.h"
#include "paxos/base/time.h"

namespace decree::rpc {

// False if the text of a duration or size ends in a digit.
bool HasUnit(const std::string& text);

// "100ms", "1.5s", "2m30s", "1h" or "7d"; a number without a unit counts seconds. Errors say what is allowed.
StatusOr<Duration> ParseDuration(const std::string& text);
// The shortest text that stands for exactly this.
std::string FormatDuration(Duration duration);

// "100B", "64KiB", "2Gi", or the decimal "2GB" or "2G"; a number without a unit counts bytes.
StatusOr<uint64_t> ParseBytes(const std::string& text);
std::string FormatBytes(uint64_t bytes);

}  // namespace decree::rpc
