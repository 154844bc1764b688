#include "rpc/loop/grpc_process.h"

#include <absl/synchronization/mutex.h>
#include <glog/logging.h>
#include <grpc/support/log.h>
#include <openssl/crypto.h>

#include "rpc/printable.h"

namespace decree::rpc {
namespace {

void LogVerbosely(gpr_log_func_args* remark) { VLOG(1) << "grpc: " << remark->message; }

void LogErrors(gpr_log_func_args* remark) {
  if (remark->severity != GPR_LOG_SEVERITY_ERROR) return LogVerbosely(remark);
  LOG_EVERY_T(WARNING, 10) << "grpc: " << Printable(remark->message, kTextBytesMax);
}

}  // namespace

void SetUpGrpc(bool logs_errors) {
  gpr_set_log_function(logs_errors ? LogErrors : LogVerbosely);
  // gRPC's threads may still be in a handshake at exit, and would crash if OpenSSL had freed its state by then.
  OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);
  // Debian builds Abseil in debug mode, in which each lock is checked against a graph of all locks.
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
}

}  // namespace decree::rpc
