#include "rpc/server/process/logging.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <memory>
#include <string>

#include <glog/logging.h>

#include "absl/debugging/stacktrace.h"
#include "absl/debugging/symbolize.h"

#include "rpc/server/process/json_log.h"
#include "rpc/server/process/log_file.h"

namespace decree::rpc {
namespace {

// ---- The end by a bug ----

// Keeps the message that ends the process.
class LastWords final : public google::LogSink {
 public:
  void send(google::LogSeverity severity, const char* /*full_filename*/, const char* file, int line,
            const google::LogMessageTime& /*time*/, const char* message, size_t message_bytes) override {
    if (severity == google::FATAL) text_ = StrCat(file, ":", line, ": ", std::string(message, message_bytes));
  }
  const std::string& text() const { return text_; }

 private:
  std::string text_;
};

LastWords& TheLastWords() {
  static auto* const words = new LastWords;  // Threads may log until the very end.
  return *words;
}

[[noreturn]] void EndByABug() {
  constexpr int kOwnFrames = 1;
  std::array<void*, 64> frames;
  const int count = absl::GetStackTrace(frames.data(), static_cast<int>(frames.size()), kOwnFrames);
  for (int i = 0; i < count; ++i) {
    std::array<char, 256> name{"?"};
    absl::Symbolize(frames[i], name.data(), static_cast<int>(name.size()));
    std::fprintf(stderr, "    %p %s\n", frames[i], name.data());
  }
  std::fprintf(stderr, "decreed aborted because of a bug: %s\n", TheLastWords().text().c_str());
  std::abort();
}

// ---- Where lines go ----

// Takes what the log file has already: glog offers each line to the logs of all lower severities, too.
class NoLog final : public google::base::Logger {
 public:
  using Logger::Write;
  void Write(bool, std::time_t, const char*, size_t) override {}
  void Flush() override {}
  google::uint32 LogSize() override { return 0; }
};

// Whoever reads standard error by a pipe or socket may stop. That must not stop the node, which rather loses lines. A
// pipe is opened anew, for this process only: others who write to it do so as before.
void WriteWithoutWaiting() {
  struct stat status;
  if (fstat(STDERR_FILENO, &status) != 0) return;
  // The journal gives each of its services a socket of its own. Another one may be shared.
  if (S_ISSOCK(status.st_mode) && std::getenv("JOURNAL_STREAM") != nullptr) {
    fcntl(STDERR_FILENO, F_SETFL, fcntl(STDERR_FILENO, F_GETFL) | O_NONBLOCK);
  }
  if (!S_ISFIFO(status.st_mode)) return;
  const int own = open("/proc/self/fd/2", O_WRONLY | O_NONBLOCK | O_CLOEXEC);
  if (own < 0) return;
  dup2(own, STDERR_FILENO);
  close(own);
}

}  // namespace

StatusOr<std::function<void()>> StartLogging(const ServerOptions& options) {
  WriteWithoutWaiting();
  const bool is_json = options.log_format == "json";
  FLAGS_logtostderr = options.log_file.directory.empty() && !is_json;
  FLAGS_v = options.log_verbosity;
  FLAGS_minloglevel = options.log_level == "error"     ? google::ERROR
                      : options.log_level == "warning" ? google::WARNING
                                                       : google::INFO;
  google::InitGoogleLogging("decreed");
  absl::InitializeSymbolizer("decreed");
  google::AddLogSink(&TheLastWords());
  google::InstallFailureFunction(&EndByABug);
  if (FLAGS_logtostderr) return [] {};
  std::unique_ptr<LogFile> file;
  if (!options.log_file.directory.empty()) {
    ASSIGN_OR_RETURN(file, LogFile::Open(options.log_file));
  }
  LogFile* const log = file.release();  // Threads may log until the very end.
  if (is_json) {
    FLAGS_stderrthreshold = google::NUM_SEVERITIES;
    google::base::SetLogger(google::INFO, new NoLog);
    google::AddLogSink(new JsonLog(log));
  } else {
    google::base::SetLogger(google::INFO, log);
  }
  for (const google::LogSeverity severity : {google::WARNING, google::ERROR, google::FATAL}) {
    google::base::SetLogger(severity, new NoLog);
  }
  return [log] {
    if (log != nullptr) log->Reopen();
  };
}

}  // namespace decree::rpc
