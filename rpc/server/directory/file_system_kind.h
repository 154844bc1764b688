#pragma once
// Detects file systems on which a full disk is worse than on ext4 or XFS.

#include <cstdint>
#include <string>
#include <string_view>

namespace decree::rpc {

// The name of the copy-on-write file system with this statfs type; empty for any other type.
std::string_view CopyOnWriteName(int64_t type);

// Logs a warning if the directory is on such a file system.
void WarnOfCopyOnWrite(const std::string& directory);

}  // namespace decree::rpc
