#include "decree/consistency.h"

#include <algorithm>

#include "rpc/common/read_modes.h"
#include "rpc/common/read_token.h"

namespace decree {

using rpc::ReadToken;

void Consistency::Observe(const v1::ResponseHeader& header) {
  if (!header.token().empty()) return static_cast<void>(Observe(header.token()));  // The next read tells.
  const std::lock_guard lock(mutex_);
  revision_ = std::max(revision_, header.revision());
}

CallStatus Consistency::Observe(std::string_view token) {
  const std::optional<ReadToken> seen = ReadToken::Decode(token);
  if (!seen.has_value()) return CallStatus(absl::InvalidArgumentError("the read token is malformed"));
  const std::lock_guard lock(mutex_);
  if (cluster_.value_or(seen->cluster) != seen->cluster) {
    return CallStatus(absl::FailedPreconditionError("the read token is from another cluster than the earlier ones"));
  }
  cluster_ = seen->cluster;
  revision_ = std::max(revision_, seen->revision);
  return {};
}

std::string Consistency::token() const {
  const std::lock_guard lock(mutex_);
  return cluster_.has_value() ? ReadToken{*cluster_, revision_}.Encode() : "";
}

void Consistency::Reset() {
  const std::lock_guard lock(mutex_);
  cluster_.reset();
  revision_ = 0;
}

v1::ReadMode Consistency::Strengthen(v1::ReadMode mode, v1::Freshness& freshness) const {
  const std::lock_guard lock(mutex_);
  const bool has_token = !freshness.at_least().empty();
  if (revision_ == 0) return mode == v1::READ_MODE_AT_LEAST && !has_token ? v1::READ_MODE_STALE : mode;
  if (!cluster_.has_value()) {
    freshness.clear_staleness_max_us();
    freshness.clear_or_linearizable();
    return rpc::IsLocal(mode) ? v1::READ_MODE_LINEARIZABLE : mode;
  }
  // A token of the caller's that is malformed or foreign stays, so that the read is refused.
  const std::optional<ReadToken> own = ReadToken::Decode(freshness.at_least());
  if (!has_token || (own.has_value() && own->cluster == *cluster_ && own->revision < revision_)) {
    freshness.set_at_least(ReadToken{*cluster_, revision_}.Encode());
  }
  return mode == v1::READ_MODE_STALE ? v1::READ_MODE_AT_LEAST : mode;
}

}  // namespace decree
