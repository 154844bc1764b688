#include "paxos/core/protocol/feature_level.h"

#include <algorithm>

#include "absl/strings/ascii.h"

namespace decree::paxos {
namespace {

constexpr size_t kVersionBytesMax = 64;

}  // namespace

Status FeatureLevel::Validate() const {
  const bool is_readable = std::all_of(version.begin(), version.end(), absl::ascii_isgraph);
  if (number > 0 && version.size() <= kVersionBytesMax && is_readable) return OkStatus();
  return absl::InvalidArgumentError(StrCat("feature level ", number, " is 0, or its version string is malformed"));
}

Status NeedsNewerVersion(const FeatureLevel& level) {
  return absl::FailedPreconditionError(StrCat("the cluster was upgraded to feature level ", level.number,
                                              ", which this version of decreed does not know; install version ",
                                              level.version, " or a later one"));
}

}  // namespace decree::paxos
