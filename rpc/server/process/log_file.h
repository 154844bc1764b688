#pragma once
// The file that a node logs to, DIRECTORY/decreed.log. When it is full it becomes decreed.log.1, that one
// decreed.log.2, and so on. Programs such as logrotate may rename it, too, and then ask for a new one.
//
// What cannot be written is lost: a full disk must not end a node for the sake of its log. Thread-safe.

#include <cstddef>
#include <cstdint>
#include <ctime>
#include <memory>
#include <mutex>
#include <string>

#include <glog/logging.h>

#include "paxos/base/status.h"
#include "rpc/server/server_options.h"

namespace decree::rpc {

class LogFile final : public google::base::Logger {
 public:
  // Errors name the file.
  static StatusOr<std::unique_ptr<LogFile>> Open(const LogFileOptions& options);
  ~LogFile() override;
  LogFile(const LogFile&) = delete;
  LogFile& operator=(const LogFile&) = delete;

  // Goes on in a file of the usual name, which may have been taken away.
  void Reopen();

  using Logger::Write;  // glog 0.7 has a second overload, which calls this one.
  void Write(bool force_flush, std::time_t timestamp, const char* message, size_t message_bytes) override;
  void Flush() override {}
  google::uint32 LogSize() override { return 0; }  // Only glog's own files need it.

 private:
  explicit LogFile(const LogFileOptions& options) : options_(options) {}

  std::string Path(int age) const;
  // These are called with the lock held.
  Status OpenNew();
  void Rotate();

  const LogFileOptions options_;
  std::mutex mutex_;
  int file_ = -1;
  uint64_t bytes_ = 0;
};

}  // namespace decree::rpc
