#pragma once
// Converts a node's status for the deprecated method Admin.Status, which clients of version 0.1.0 call.

#include <tuple>

#include "decree/v1/admin.pb.h"

namespace decree::rpc {

inline v1::StatusResponse ToLegacyStatus(const v1::NodeStatusResponse& status) {
  v1::StatusResponse legacy;
  // All fields but the problems have kept their numbers and types.
  std::ignore = legacy.ParsePartialFromString(status.SerializeAsString());
  legacy.DiscardUnknownFields();
  for (const v1::Problem& problem : status.problems()) legacy.add_problems(problem.text());
  return legacy;
}

}  // namespace decree::rpc
