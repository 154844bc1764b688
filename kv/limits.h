#pragma once
// How large keys and values may be. Clients may check this before they send a request.
//
// These limits are part of the state machine: replicas that disagreed about them would diverge.

#include <cstddef>
#include <string_view>

#include "paxos/base/status.h"

namespace decree::kv {

inline constexpr size_t kKeyBytesMax = 4 << 10;
inline constexpr size_t kValueBytesMax = 3 << 19;
// The limit below feature level 7. Appends keep it at every level, so that old commands replay with the same result.
inline constexpr size_t kBaseValueBytesMax = 1 << 20;

// The budget of one request: how many keys it may delete, sort or return, and how many bytes these and their values
// may have. A single key is within it whatever its size.
inline constexpr size_t kBudgetKeys = 10'000;
inline constexpr size_t kBudgetBytes = 1 << 20;

// Of a transaction with all that is nested in it: its compares, the operations in each of its two lists, its levels.
inline constexpr size_t kComparesMax = 128;
inline constexpr size_t kOperationsMax = 128;
inline constexpr size_t kDepthMax = 4;
inline constexpr size_t kTransactionBytesMax = 2 << 20;

inline constexpr size_t kLeasesMax = 200'000;
inline constexpr size_t kLeaseTtlMinMs = 1000;
inline constexpr size_t kLeaseTtlMaxMs = 9'000'000'000'000;
// The most leases that one command renews or expires.
inline constexpr size_t kLeasesPerCommandMax = 10'000;

// A limit that a request may lower; 0 leaves it at `most`.
constexpr size_t LimitOf(size_t asked, size_t most) { return asked == 0 || asked > most ? most : asked; }

// Errors are kInvalidArgument, with the limit and the size.
Status CheckKey(std::string_view key);
Status CheckValue(std::string_view value);
Status CheckAtMost(const char* name, size_t asked, size_t most);

}  // namespace decree::kv
