#include "rpc/server/process/log_file.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <utility>

namespace decree::rpc {

StatusOr<std::unique_ptr<LogFile>> LogFile::Open(const LogFileOptions& options) {
  mkdir(options.directory.c_str(), S_IRWXU);  // The file cannot be opened if that has failed.
  std::unique_ptr<LogFile> log(new LogFile(options));
  RETURN_IF_ERROR(log->OpenNew());
  return log;
}

LogFile::~LogFile() {
  if (file_ >= 0) close(file_);
}

std::string LogFile::Path(int age) const {
  return StrCat(options_.directory, "/decreed.log", age == 0 ? "" : StrCat(".", age));
}

Status LogFile::OpenNew() {
  const int opened = open(Path(0).c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR);
  struct stat status;
  if (opened < 0 || fstat(opened, &status) != 0) {
    return absl::FailedPreconditionError(StrCat(Path(0), " cannot be written: ", std::strerror(errno)));
  }
  if (file_ >= 0) close(file_);  // Its lock may be on the same file.
  file_ = -1;
  if (flock(opened, LOCK_EX | LOCK_NB) != 0) {
    close(opened);
    return absl::FailedPreconditionError(
        StrCat(Path(0), " is written by another process; each node needs a directory of its own for its logs"));
  }
  file_ = opened;
  bytes_ = static_cast<uint64_t>(status.st_size);
  return OkStatus();
}

void LogFile::Reopen() {
  const std::lock_guard lock(mutex_);
  const Status opened = OpenNew();
  // The log itself would wait for the lock.
  if (!opened.ok()) std::fprintf(stderr, "decreed: %s\n", std::string(opened.message()).c_str());
}

void LogFile::Rotate() {
  if (options_.files_max == 1) unlink(Path(0).c_str());
  for (int age = options_.files_max - 1; age > 0; --age) std::rename(Path(age - 1).c_str(), Path(age).c_str());
  // Where that fails it goes on in the old one, and tries again after as many bytes.
  if (!OpenNew().ok()) bytes_ = 0;
}

void LogFile::Write(bool /*force_flush*/, std::time_t /*timestamp*/, const char* message, size_t message_bytes) {
  const std::lock_guard lock(mutex_);
  if (bytes_ + message_bytes > options_.bytes_max && bytes_ > 0) Rotate();
  const ssize_t written = write(file_, message, message_bytes);
  if (written > 0) bytes_ += static_cast<uint64_t>(written);
}

}  // namespace decree::rpc
