#pragma once
// The version of this build, for `--version` and the node status.

namespace decree::rpc {

inline constexpr char kVersion[] = "0.12.0";

}  // namespace decree::rpc
