#pragma once
// The end of a long command by a signal: it stops after the requests under way, and tells how far it has come.

#include <stop_token>

namespace decree::rpc::cli {

// From now on the first SIGINT or SIGTERM is noted, and the second ends the program.
void StopOnSignals();
// The number of the signal that has come; 0 if none has.
int InterruptedBy();
// Like `CatchSignals`, and returns a token on which the first signal requests a stop. Call it once.
std::stop_token StopTokenOfSignals();

// Catches every signal that asks a process to exit or reload, however often it comes, unless it is ignored as under
// nohup.
void CatchSignals();
void RestoreSignals();
// Returns each caught signal once; 0 if none is left.
int TakeSignal();
// Exits as if the signal had not been caught.
void ExitBySignal(int signal);

}  // namespace decree::rpc::cli
