#pragma once
// gRPC's standard error details, which generic tools and libraries decode without Decree's protos.

#include <string>

#include "rpc/common/failure.h"

namespace decree::rpc {

// A serialized google.rpc.Status with an ErrorInfo, a RetryInfo if a retry can help and is safe, and the ErrorDetail.
// Empty for a failure so large that a second copy could exceed a client's limit on metadata.
std::string StandardDetails(const Failure& failure);

}  // namespace decree::rpc
