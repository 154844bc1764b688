#pragma once

#include <functional>

#include "paxos/base/status.h"
#include "rpc/server/server_options.h"

namespace decree::rpc {

// Starts logging as the options say, to standard error or to a file. A bug that ends the process is told with a stack
// trace, and again in the last line. Returns what opens the log file anew; an error if it cannot be written.
StatusOr<std::function<void()>> StartLogging(const ServerOptions& options);

}  // namespace decree::rpc
