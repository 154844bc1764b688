#pragma once
// What a benchmark asks for: which kind of request comes next, and for which key.

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "bench/load/zipf.h"
#include "paxos/base/random.h"
#include "paxos/base/status.h"

namespace decree::bench {

enum class Kind {
  kPut,
  kGet,  // linearizable unless the options say otherwise, like ranges and counts
  kStaleGet,
  kSwap,    // compare-and-swap on the revision that was last seen of the key
  kModify,  // a read, and a swap on what it saw, again and again until no other write comes between
  kInsert,  // a put of a key that is new
  kAdd,     // adds 1 to a counter; counters have keys of their own
  kRange,   // a read of keys in a row
  kTxn,     // compares a key's revision, which always holds, and puts that key and the next
  kCount,   // a count of the keys
};
inline constexpr size_t kKinds = 10;
inline constexpr uint32_t kRangeKeys = 100;

std::string_view KindName(Kind kind);
constexpr bool IsRead(Kind kind) {
  return kind == Kind::kGet || kind == Kind::kStaleGet || kind == Kind::kRange || kind == Kind::kCount;
}

enum class Keys { kUniform, kZipfian, kLatest };

struct WorkloadOptions {
  // Shares of the kinds, in any unit.
  std::array<double, kKinds> shares{};
  Keys distribution = Keys::kUniform;
  uint64_t keys = 100'000;
  size_t key_bytes = 24;
  size_t value_bytes = 256;
  // A range has from 1 to `kRangeKeys` keys, not always as many.
  bool ranges_vary = false;

  // put, get, stale-get, swap, modify, insert, add, range, txn, count, mixed, or ycsb-a to ycsb-f.
  // kInvalidArgument: lists them.
  Status SetLoad(std::string_view name);
  // "put=50,get=50". kInvalidArgument: what is wrong, and what is allowed.
  Status SetMix(std::string_view mix);
  Status Validate() const;
  bool Has(Kind kind) const { return shares[static_cast<size_t>(kind)] > 0; }
};

// Draws requests. One thread.
class Workload {
 public:
  struct Request {
    Kind kind;
    uint64_t key;
    uint64_t range_keys = kRangeKeys;
  };

  // `options` are valid. Several workloads share the keys to preload and to insert, each as one of `parts`.
  Workload(const WorkloadOptions& options, uint64_t seed, uint64_t part = 0, uint64_t parts = 1);

  Request Next();
  bool Has(Kind kind) const { return options_.Has(kind); }
  // How many keys there are by now.
  uint64_t keys() const { return keys_; }
  // This part's share of the initial keys.
  uint64_t keys_in_part() const { return (options_.keys + parts_ - 1 - part_) / parts_; }
  uint64_t KeyInPart(uint64_t index) const { return index * parts_ + part_; }

  // The key's bytes, `key_bytes` long.
  std::string KeyAt(uint64_t key) const;
  // A value that does not compress and differs from call to call; valid until the next call.
  std::string_view NextValue();

 private:
  uint64_t NextKey();

  const WorkloadOptions options_;
  const uint64_t part_;
  const uint64_t parts_;
  double total_ = 0;
  Random random_;
  std::optional<Zipf> zipf_;
  uint64_t keys_;
  std::string noise_;
};

}  // namespace decree::bench
