#pragma once

#include <cstdint>

namespace decree::kv {

// The size of one of LevelDB's table files, which is its default.
inline constexpr uint64_t kTableBytes = 2 << 20;

}  // namespace decree::kv
