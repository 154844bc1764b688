#pragma once
// The commands of `decree` that concern ranges of keys.

#include "decree/client.h"
#include "rpc/cli/commands.h"

namespace decree::rpc::cli {

// Prints a line for each key, as `import` takes them (line_format.h), or only their number. The request's `limit` is
// for all pages together.
int List(Client& client, const Output& output, v1::RangeRequest range);

// Deletes the keys that the range has now: at once, or else in parts. Asks on the terminal first, unless `is_sure`.
int DeleteRange(Client& client, const Output& output, v1::DeleteRangeRequest request, bool is_sure);
// Prints the changes of a key, newest first: all pages, up to the request's limit.
int History(Client& client, const Output& output, v1::HistoryRequest request);

}  // namespace decree::rpc::cli
