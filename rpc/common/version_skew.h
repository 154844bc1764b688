#pragma once
// The warning that the members of a cluster run different versions.

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "decree/v1/admin.pb.h"
#include "paxos/base/status.h"

namespace decree::rpc {

inline std::optional<v1::Problem> FindVersionSkew(const std::vector<const v1::NodeStatusResponse*>& nodes) {
  std::map<std::string, std::vector<std::string>> by_version;
  for (const v1::NodeStatusResponse* node : nodes) by_version[node->version()].push_back(StrCat("n", node->node()));
  if (by_version.size() < 2) return std::nullopt;
  const auto format = [](std::string* out, const auto& group) {
    absl::StrAppend(out, group.first, " on ", absl::StrJoin(group.second, ", "));
  };
  v1::Problem skew;
  skew.set_code(v1::Problem::CODE_VERSION_SKEW);
  skew.set_text(
      StrCat("members run different versions (", absl::StrJoin(by_version, "; ", format), "); complete the upgrade"));
  return skew;
}

}  // namespace decree::rpc
