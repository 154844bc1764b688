#include "kv/limits.h"

#include "kv/error_reason.h"

namespace decree::kv {

Status CheckKey(std::string_view key) {
  if (key.empty()) return absl::InvalidArgumentError("the key is empty; a key must have 1 to 4096 bytes");
  if (key.size() <= kKeyBytesMax) return OkStatus();
  return TooLargeError(StrCat("the key has ", key.size(), " bytes; the limit is ", kKeyBytesMax));
}

Status CheckValue(std::string_view value) {
  if (value.size() <= kValueBytesMax) return OkStatus();
  return TooLargeError(StrCat("the value has ", value.size(), " bytes; the limit is ", kValueBytesMax));
}

Status CheckAtMost(const char* name, size_t asked, size_t most) {
  if (asked <= most) return OkStatus();
  return absl::InvalidArgumentError(StrCat(name, " is ", asked, "; the limit is ", most));
}

}  // namespace decree::kv
