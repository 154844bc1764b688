#pragma once
// Tokens name a user, its password generation and an expiry, under an HMAC with the replicated key. Every node can
// therefore verify one without a table.

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace decree::rpc {

struct TokenClaims {
  std::string user;
  uint64_t generation = 0;
  std::chrono::sys_seconds expiry;
  bool is_sliding = false;  // Nodes extend it while it is in use; those before 0.12.0 do not.
};

std::string NewTokenKey();
// The token is printable ASCII, as gRPC's metadata requires.
std::string SignToken(const TokenClaims& claims, const std::string& key);
// Nothing unless `key` has signed the token. Does not check the expiry.
std::optional<TokenClaims> VerifyToken(const std::string& token, const std::string& key);

}  // namespace decree::rpc
