#pragma once
// What a command will need when it is applied, as far as the command alone tells: so that it can be charged for that
// before it is proposed (rule 12), and what it reads can be fetched ahead of it.

#include <cstddef>
#include <forward_list>
#include <string_view>
#include <vector>

#include "decree/v1/log.pb.h"
#include "kv/keys/stored_heads.h"

namespace decree::kv {

// How much work may be proposed and not applied: that of two whole ranges, about a tenth of a second.
inline constexpr size_t kWorkMax = 4 << 20;

// The most work that a command can cause beyond what its own bytes pay for, as the bytes that take as long to write; no
// more than kWorkMax. It is 0 unless the command appends, has a range, or compares a value by order.
size_t WorkOf(const v1::Command& command);
// Whether the command changes users, roles or rights. Does not parse all of it.
bool ChangesRights(std::string_view command);
// The work of deleting one key.
inline constexpr size_t kDeletionWork = 200;

// A key whose counters are read, and its value if that has a size within the bounds.
struct Lookup {
  std::string_view key;  // part of the command's bytes, or of `Needs::transactions`
  size_t value_bytes_first = 0;
  size_t value_bytes_end = 0;

  bool ReadsValueOf(size_t bytes) const { return bytes >= value_bytes_first && bytes < value_bytes_end; }
};

// The needs of some commands.
struct Needs {
  std::vector<Lookup> keys;
  std::vector<RangeLookup> ranges;
  std::vector<uint64_t> revoked;  // leases
  size_t work = 0;
  std::forward_list<v1::TransactionOperation> transactions;

  // Adds those of a command, without parsing all of it. It may miss some in bytes that no node of ours has made.
  void Add(std::string_view command);
};

}  // namespace decree::kv
