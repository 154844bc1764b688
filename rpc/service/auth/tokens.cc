#include "rpc/service/auth/tokens.h"

#include <glog/logging.h>
#include <openssl/crypto.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

#include "absl/strings/escaping.h"
#include "kv/auth/auth_changes.h"
#include "paxos/base/byte_reader.h"

namespace decree::rpc {
namespace {

constexpr size_t kSignatureBytes = 32;

std::string SignatureOf(std::string_view claims, const std::string& key) {
  std::string signature(kSignatureBytes, '\0');
  CHECK(HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
             reinterpret_cast<const unsigned char*>(claims.data()), claims.size(),
             reinterpret_cast<unsigned char*>(signature.data()), nullptr) != nullptr);
  return signature;
}

}  // namespace

std::string NewTokenKey() {
  std::string key(kv::kTokenKeyBytes, '\0');
  CHECK_EQ(RAND_bytes(reinterpret_cast<unsigned char*>(key.data()), static_cast<int>(key.size())), 1);
  return key;
}

std::string SignToken(const TokenClaims& claims, const std::string& key) {
  std::string bytes;
  PutU64(bytes, claims.generation);
  PutU64(bytes, claims.expiry.time_since_epoch().count());
  PutString(bytes, claims.user);
  if (claims.is_sliding) PutU32(bytes, 1);
  return absl::WebSafeBase64Escape(SignatureOf(bytes, key) + bytes);
}

std::optional<TokenClaims> VerifyToken(const std::string& token, const std::string& key) {
  std::string bytes;
  if (key.empty() || !absl::WebSafeBase64Unescape(token, &bytes) || bytes.size() < kSignatureBytes) return std::nullopt;
  // Other spellings of one token could fill the table of tokens.
  if (absl::WebSafeBase64Escape(bytes) != token) return std::nullopt;
  const std::string_view signed_part = std::string_view(bytes).substr(kSignatureBytes);
  if (CRYPTO_memcmp(SignatureOf(signed_part, key).data(), bytes.data(), kSignatureBytes) != 0) return std::nullopt;
  ByteReader reader(signed_part);
  TokenClaims claims;
  claims.generation = reader.U64();
  claims.expiry = std::chrono::sys_seconds(std::chrono::seconds(reader.U64()));
  claims.user = reader.String();
  claims.is_sliding = !reader.AtEnd() && reader.U32() == 1;
  return claims;
}

}  // namespace decree::rpc
