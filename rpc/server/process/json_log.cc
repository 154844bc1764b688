#include "rpc/server/process/json_log.h"

#include <cstdio>
#include <string>

#include <nlohmann/json.hpp>

#include "absl/strings/ascii.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"

namespace decree::rpc {

void JsonLog::send(google::LogSeverity severity, const char* /*full_filename*/, const char* base_filename, int line,
                   const google::LogMessageTime& /*time*/, const char* message, size_t message_bytes) {
  const nlohmann::json entry{{"time", absl::FormatTime("%Y-%m-%dT%H:%M:%E6SZ", absl::Now(), absl::UTCTimeZone())},
                             {"level", absl::AsciiStrToLower(google::GetLogSeverityName(severity))},
                             {"source", StrCat(base_filename, ":", line)},
                             {"message", std::string(message, message_bytes)}};
  const std::string text = entry.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) + '\n';
  if (file_ != nullptr) return file_->Write(false, std::time_t{0}, text.data(), text.size());
  std::fwrite(text.data(), 1, text.size(), stderr);
}

}  // namespace decree::rpc
