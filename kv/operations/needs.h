#pragma once
// What a command will need when it is applied, as far as the command alone tells: so that it can be charged for that
// before it is proposed (rule 12), and what it reads can be fetched ahead of it.

#include <cstddef>
#include <string_view>
#include <vector>

#include "decree/v1/log.pb.h"
#include "kv/key_range.h"

namespace decree::kv {

// The most work that a command can cause beyond what its own bytes pay for, as the bytes that take as long to write.
// It is 0 for all but appends and deletes of ranges.
size_t WorkOf(const v1::Command& command);

// A key whose counters are read, and its value if that has a size within the bounds.
struct Lookup {
  std::string_view key;  // part of the command's bytes
  size_t value_bytes_first = 0;
  size_t value_bytes_end = 0;

  bool ReadsValueOf(size_t bytes) const { return bytes >= value_bytes_first && bytes < value_bytes_end; }
};

// A range whose keys are read, until there are more than `keys_max`.
struct RangeLookup {
  KeyRange range;
  size_t keys_max = 0;
};

// The needs of some commands.
struct Needs {
  std::vector<Lookup> keys;
  std::vector<RangeLookup> ranges;
  size_t work = 0;

  // Adds those of a command, without parsing all of it. It may miss some in bytes that no node of ours has made.
  void Add(std::string_view command);
};

}  // namespace decree::kv
