#include "rpc/common/options/password_input.h"

#include <unistd.h>

#include <array>
#include <cstdlib>
#include <vector>

#include <openssl/evp.h>

#include "absl/strings/str_split.h"
#include "rpc/common/text/text_reader.h"

namespace decree::rpc {
namespace {

constexpr size_t kPasswordInputBytesMax = 1023;

}  // namespace

StatusOr<std::string> ReadPasswordFile(const char* option, const std::string& path) {
  const StatusOr<std::string> text = ReadTextFile(path, kPasswordInputBytesMax);
  if (!text.ok()) return absl::InvalidArgumentError(StrCat(option, ": ", path, ": ", text.status().message()));
  std::vector<std::string> lines = absl::StrSplit(*text, absl::ByAnyChar("\r\n"), absl::SkipEmpty());
  if (lines.size() > 1) lines = absl::StrSplit(*text, absl::ByAnyChar("\r\n"), absl::SkipWhitespace());
  if (lines.size() == 1) return lines.front();
  return absl::InvalidArgumentError(StrCat(option, ": ", path, " must hold one line, the password"));
}

StatusOr<std::string> ReadPassword(const PasswordSources& sources) {
  if (!sources.file.empty()) return ReadPasswordFile(sources.option, sources.file);
  const char* const set = sources.variable == nullptr ? nullptr : std::getenv(sources.variable);
  // A Kubernetes secret that was made from a file keeps its line end.
  const std::string value = set != nullptr ? set : "";
  if (const size_t last = value.find_last_not_of("\r\n"); last != std::string::npos) return value.substr(0, last + 1);
  if (sources.prompt.empty() || isatty(STDERR_FILENO) == 0) {
    return absl::InvalidArgumentError(StrCat("a password is needed; give ", sources.option,
                                             sources.variable == nullptr ? "" : StrCat(", or set ", sources.variable)));
  }
  std::array<char, kPasswordInputBytesMax + 1> typed{};
  if (EVP_read_pw_string(typed.data(), kPasswordInputBytesMax, sources.prompt.c_str(), sources.is_new ? 1 : 0) != 0 ||
      typed[0] == '\0') {
    return absl::InvalidArgumentError(sources.is_new ? "the passwords are empty or differ" : "no password was entered");
  }
  return typed.data();
}

}  // namespace decree::rpc
