#include "rpc/service/auth/token_table.h"

#include <algorithm>
#include <utility>

namespace decree::rpc {

const TokenClaims* TokenTable::Use(const std::string& token, const std::string& key, WallTime presented_at,
                                   WallTime now) {
  if (key_ != key) {
    key_ = key;
    by_token_.clear();
    entries_.clear();
  }
  if (const auto known = by_token_.find(token); known != by_token_.end()) {
    entries_.splice(entries_.begin(), entries_, known->second);
  } else {
    std::optional<TokenClaims> verified = VerifyToken(token, key);
    if (!verified.has_value() || presented_at >= verified->expiry) return nullptr;
    if (entries_.size() == kTokensMax) {
      by_token_.erase(entries_.back().token);
      entries_.pop_back();
    }
    entries_.push_front({token, *std::move(verified)});
    by_token_.emplace(entries_.front().token, entries_.begin());
  }
  TokenClaims& claims = entries_.front().claims;
  // An open stream outlasts its token, and must not revive it.
  if (claims.is_sliding && now < claims.expiry) {
    claims.expiry = std::max(claims.expiry, std::chrono::ceil<std::chrono::seconds>(now + lifetime_));
  }
  return presented_at < claims.expiry ? &claims : nullptr;
}

}  // namespace decree::rpc
