#include "rpc/client/core/process_state.h"

#include <pthread.h>

#include <grpc/grpc.h>

namespace decree::rpc {
namespace {

// Written only in a new process, while it has a single thread.
uint32_t fork_count = 0;
bool is_grpc_inherited = false;

thread_local bool is_grpc_in_use_at_fork = false;
thread_local bool is_callback_thread = false;

void BeforeFork() { is_grpc_in_use_at_fork = is_grpc_inherited || grpc_is_initialized() != 0; }

void AfterForkInChild() {
  ++fork_count;
  is_grpc_inherited = is_grpc_in_use_at_fork;
  is_callback_thread = false;
}

// From the program's start, because the application may use gRPC itself before it has a client.
const int kWatchesForks = pthread_atfork(BeforeFork, nullptr, AfterForkInChild);

}  // namespace

uint32_t ForkCount() { return fork_count; }

bool IsGrpcInherited() { return is_grpc_inherited; }

Status ForkedError() {
  return absl::FailedPreconditionError(
      "this process was forked while gRPC was in use, which does not survive that; fork before making the first "
      "client");
}

void MarkCallbackThread() { is_callback_thread = true; }

bool IsCallbackThread() { return is_callback_thread; }

Status WouldBlockError() {
  return absl::FailedPreconditionError("a callback must not wait for a request; use Start, or co_await");
}

}  // namespace decree::rpc
