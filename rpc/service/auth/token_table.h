#pragma once
// The tokens that this node has verified lately. It saves an HMAC per request, and extends sliding tokens while they
// are in use. Nothing of it is replicated or stored, so a token that is not in the table has only its signed lifetime.
//
// Not thread-safe.

#include <chrono>
#include <list>
#include <string>
#include <string_view>
#include <unordered_map>

#include "paxos/base/time.h"
#include "rpc/service/auth/tokens.h"

namespace decree::rpc {

class TokenTable {
 public:
  using WallTime = std::chrono::system_clock::time_point;
  // Beyond this, the token that was unused the longest is dropped.
  static constexpr size_t kTokensMax = 16'384;

  // Each use extends a sliding token to this long from then. Zero extends none.
  void SetLifetime(Duration lifetime) { lifetime_ = lifetime; }
  // Null unless `key` has signed the token, and it was valid at `presented_at`. Valid until the next call.
  const TokenClaims* Use(const std::string& token, const std::string& key, WallTime presented_at, WallTime now);

 private:
  struct Entry {
    std::string token;
    TokenClaims claims;
  };

  Duration lifetime_ = Duration::zero();
  std::string key_;
  std::list<Entry> entries_;  // the most recently used first
  std::unordered_map<std::string_view, std::list<Entry>::iterator> by_token_;
};

}  // namespace decree::rpc
