#pragma once
// The sessions of version 0.1.0, whose commands are still in the logs of upgraded clusters.
//
// Whether a session admits a write depends on its limits, so replay must follow the old rules exactly, or it would
// execute a write that was rejected, or the reverse. Such a session has no owner, and differs from others as follows:
//
//   limits      `kLimits`. A full table rejects it instead of evicting another session.
//   admission   A request at the floor needs capacity like any other. One below its own floor still raises the floor.
//   expiry      Any number of them expire in one slot.
//   weight      A result held the previous record itself, so it counts with that size, in blocks of `kBlockBytes`.

#include <cstddef>
#include <string_view>

#include "decree/v1/log.pb.h"
#include "kv/keys/overlay.h"
#include "kv/sessions/sessions.h"

namespace decree::kv::legacy {

inline constexpr SessionLimits kLimits{.sessions = 100'000,
                                       .window = 65'536,
                                       .answer_bytes = uint64_t{8} << 20,
                                       .answer_bytes_total = uint64_t{256} << 20,
                                       .idle_time = 600'000'000'000};
inline constexpr size_t kBlockBytes = size_t{64} << 10;

inline bool IsLegacyOpen(const v1::OpenSessionOperation& open) { return open.ByteSizeLong() == 0; }

// The bytes that the previous record would add to the result of this command, which has not been executed yet; 0 if the
// result would have none.
size_t PreviousBytes(const v1::Command& command, Overlay& overlay);
// Stores in `result` the size that it would have had with a previous record of that many bytes.
void NoteBytes(size_t previous_bytes, v1::CommandResult& result);
// The size that a serialized result would have had.
size_t BytesOf(std::string_view result);

}  // namespace decree::kv::legacy
