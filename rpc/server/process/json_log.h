#pragma once
// Writes each log message as one line of JSON, for --log-format json.
//
// Thread-safe.

#include <cstddef>

#include <glog/logging.h>

#include "rpc/server/process/log_file.h"

namespace decree::rpc {

class JsonLog final : public google::LogSink {
 public:
  // `file` must outlive this object. If it is null, lines go to standard error.
  explicit JsonLog(LogFile* file) : file_(file) {}

  void send(google::LogSeverity severity, const char* full_filename, const char* base_filename, int line,
            const google::LogMessageTime& time, const char* message, size_t message_bytes) override;

 private:
  LogFile* const file_;
};

}  // namespace decree::rpc
