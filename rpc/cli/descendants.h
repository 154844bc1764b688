#pragma once
// Finds the descendants of a process through /proc, whatever their process group or session.
//
// These functions do not allocate or lock, so a child may call them between fork and exit.

#include <sys/types.h>

#include <string_view>

#include "absl/functional/function_ref.h"

namespace decree::rpc::cli {

// Visits the descendants that have not exited, with their program names.
void VisitDescendants(pid_t root, absl::FunctionRef<void(pid_t, std::string_view)> visit);

// Returns how many descendants could be signalled.
int SignalDescendants(pid_t root, int signal);

// Returns once all descendants that may be signalled have exited, or after a few seconds.
void KillDescendants(pid_t root);

}  // namespace decree::rpc::cli
