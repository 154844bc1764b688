#pragma once
// Sequential keys, like ZooKeeper's sequential nodes.

#include <cstdint>
#include <string>

#include "decree/client.h"

namespace decree {

// Creates the key that consists of `prefix` and the next number, in 20 digits, and returns its record. The numbers
// start at 1 and have no gaps, and the keys are created in their order. The counter is the key `prefix` + "next", so
// list `prefix` + "0" for the keys alone. A `lease` other than 0 makes the key ephemeral.
Result<v1::KeyValue> PutSequential(Client& client, const std::string& prefix, const std::string& value,
                                   uint64_t lease = 0, const CallOptions& options = {});

}  // namespace decree
