#pragma once
// Answers a transaction that only reads, without the log.

#include "decree/v1/log.pb.h"
#include "kv/view.h"

namespace decree::kv {

// The result that the command would have if it were applied to this state. It is a read-only transaction, and was
// checked (command.h). For any thread.
v1::CommandResult ReadTransaction(const View& view, v1::Command command);

}  // namespace decree::kv
