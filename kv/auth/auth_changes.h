#pragma once
// Validates and executes changes of users and roles. The limits are part of the state machine.

#include <cstddef>

#include "decree/v1/log.pb.h"
#include "paxos/base/status.h"

namespace decree::kv {

inline constexpr size_t kAuthNameBytesMax = 128;
// The whole table is one record of the store, which each change rewrites.
inline constexpr size_t kAuthStateBytesMax = 1 << 20;
inline constexpr size_t kTokenKeyBytes = 32;

// Errors are kInvalidArgument.
Status CheckAuthOperation(const v1::AuthOperation& operation);
// `operation` has passed that check. After a refusal, discard `state`.
v1::CommandResult::Refusal ChangeAuth(const v1::AuthOperation& operation, v1::AuthState& state);

}  // namespace decree::kv
