#pragma once
// Validates commands. This happens when a request arrives, so that clients learn of errors at once, and again when the
// command is applied, so that all replicas agree.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "decree/v1/log.pb.h"
#include "kv/limits.h"
#include "paxos/base/status.h"

namespace decree::kv {

// A limit of the state machine, too (limits.h).
inline constexpr size_t kOwnerBytesMax = 255;

// Nothing if the bytes are no command that this program knows.
std::optional<v1::Command> ParseCommand(std::string_view bytes);
// Whether the command has an operation with all required fields, and a session where the operation needs one.
bool IsWellFormed(const v1::Command& command);
// Whether the command reads or changes keys. Sessions keep the answers to such commands.
bool DoesSomethingToKeys(const v1::Command& command);
// Whether it grants, renews, revokes or expires leases.
bool IsLeaseCommand(const v1::Command& command);
// Whether it is a compaction, a revision jump or a change of users.
inline bool IsAdministrative(const v1::Command& command) {
  return command.has_compact() || command.has_jump() || command.has_auth();
}
// Whether it may add to the keys and values that there are. The others give room back, or need next to none.
bool MayAddToKeys(const v1::Command& command);
// A hash of the operation without its session, number and principal; never 0. Leaves the command unchanged.
uint64_t RequestHash(v1::Command& command);
// Checks keys, values and expectations. Errors are kInvalidArgument.
Status CheckCommand(const v1::Command& command);

}  // namespace decree::kv
