#pragma once
// Serves coordination.proto: watches, leases and locks in Decree's own protocol.

#include "rpc/api/api_parts.h"

namespace decree::rpc {

void OfferCoordinationApi(const ApiParts& parts);

}  // namespace decree::rpc
