#pragma once
// Where in the application a call comes from, as far as that forbids it: a forked process, or a callback.
//
// Thread-safe.

#include <cstdint>

#include "paxos/base/status.h"

namespace decree::rpc {

// How many forks lie between the program's start and this process. What was made at another count has lost its threads,
// and its locks may be held for ever.
uint32_t ForkCount();
// Whether gRPC was in use at one of those forks. It then shares its descriptors with the parent, and must be left
// alone.
bool IsGrpcInherited();
// The error for either.
Status ForkedError();

// Declares that the calling thread runs a client's callbacks, for the rest of its life.
void MarkCallbackThread();
bool IsCallbackThread();
// The error for a call that would block such a thread.
Status WouldBlockError();

}  // namespace decree::rpc
