#pragma once
// The end of a long command by a signal: it stops after the requests under way, and tells how far it has come.

#include <stop_token>

namespace decree::rpc::cli {

// From now on the first SIGINT or SIGTERM is noted, and the second ends the program.
void StopOnSignals();
// The number of the signal that has come; 0 if none has.
int InterruptedBy();
// Like `StopOnSignals`, and returns a token on which the first signal requests a stop. Call it once.
std::stop_token StopTokenOfSignals();

}  // namespace decree::rpc::cli
