#include "rpc/service/auth/passwords.h"

#include <crypt.h>

#include <array>
#include <memory>

#include <glog/logging.h>
#include <openssl/crypto.h>

namespace decree::rpc {
namespace {

constexpr size_t kPasswordBytesMax = 72;

std::string NewSalt(int cost) {
  std::array<char, CRYPT_GENSALT_OUTPUT_SIZE> salt{};
  PCHECK(crypt_gensalt_rn("$2b$", cost, nullptr, 0, salt.data(), salt.size()) != nullptr);
  return salt.data();
}

// Empty if `setting` is malformed.
std::string Crypt(const std::string& password, const std::string& setting) {
  const auto scratch = std::make_unique<crypt_data>();
  const char* const hash = crypt_rn(password.c_str(), setting.c_str(), scratch.get(), sizeof(crypt_data));
  return hash == nullptr ? "" : hash;
}

}  // namespace

Status CheckPassword(const std::string& password) {
  if (!password.empty() && password.size() <= kPasswordBytesMax && password.find('\0') == std::string::npos)
    return OkStatus();
  return absl::InvalidArgumentError(
      StrCat("a password must have 1 to ", kPasswordBytesMax, " bytes, and no zero byte"));
}

std::string HashPassword(const std::string& password, int cost) {
  std::string hash = Crypt(password, NewSalt(cost));
  CHECK(!hash.empty()) << "libcrypt does not support bcrypt";
  return hash;
}

bool PasswordMatches(const std::string& password, const std::string& hash, int cost) {
  if (!CheckPassword(password).ok()) return false;
  const std::string computed = Crypt(password, hash.empty() ? NewSalt(cost) : hash);
  return !hash.empty() && computed.size() == hash.size() &&
         CRYPTO_memcmp(computed.data(), hash.data(), hash.size()) == 0;
}

}  // namespace decree::rpc
