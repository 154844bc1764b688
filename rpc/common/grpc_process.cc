#include "rpc/common/grpc_process.h"

#include <absl/synchronization/mutex.h>
#include <glog/logging.h>
#include <grpcpp/version_info.h>
#include <openssl/crypto.h>

#include <string_view>

#include "rpc/common/printable.h"

// From version 1.65 on, gRPC logs through Abseil.
#if GRPC_CPP_VERSION_MAJOR > 1 || GRPC_CPP_VERSION_MINOR >= 65
#define DECREE_GRPC_LOGS_TO_ABSEIL
#include <absl/log/globals.h>
#include <absl/log/initialize.h>
#include <absl/log/log_sink.h>
#include <absl/log/log_sink_registry.h>
#else
#include <grpc/support/log.h>
#endif

namespace decree::rpc {
namespace {

void LogForGrpc(bool is_warning, std::string_view message) {
  if (is_warning) {
    LOG_EVERY_T(WARNING, 10) << "grpc: " << Printable(message, kTextBytesMax);
  } else {
    VLOG(1) << "grpc: " << message;
  }
}

#ifdef DECREE_GRPC_LOGS_TO_ABSEIL
class GrpcLogSink final : public absl::LogSink {
 public:
  explicit GrpcLogSink(bool logs_errors) : logs_errors_(logs_errors) {}
  // These versions report a failed TLS handshake as INFO, so every severity counts.
  void Send(const absl::LogEntry& entry) override {
    LogForGrpc(logs_errors_ || entry.log_severity() == absl::LogSeverity::kFatal, entry.text_message());
  }

 private:
  const bool logs_errors_;
};

void RedirectGrpcLog(bool logs_errors) {
  absl::InitializeLog();
  absl::SetStderrThreshold(absl::LogSeverityAtLeast::kFatal);
  static GrpcLogSink* const sink = new GrpcLogSink(logs_errors);  // gRPC's threads may log until the very end.
  absl::AddLogSink(sink);
}
#else
void RedirectGrpcLog(bool logs_errors) {
  gpr_set_log_function(
      logs_errors
          ? +[](gpr_log_func_args* line) { LogForGrpc(line->severity == GPR_LOG_SEVERITY_ERROR, line->message); }
          : +[](gpr_log_func_args* line) { LogForGrpc(false, line->message); });
}
#endif

}  // namespace

void SetUpGrpc(bool logs_errors) {
  RedirectGrpcLog(logs_errors);
  // gRPC's threads may still be in a handshake at exit, and would crash if OpenSSL had freed its state by then.
  OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);
  // Debian builds Abseil in debug mode, in which each lock is checked against a graph of all locks.
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
}

}  // namespace decree::rpc
