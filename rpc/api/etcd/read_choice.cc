#include "rpc/api/etcd/read_choice.h"

#include "absl/strings/numbers.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "rpc/common/read_modes.h"
#include "rpc/common/read_token.h"

namespace decree::rpc::etcd {

std::optional<ReadChoice> ParseReadChoice(absl::string_view text, uint32_t cluster_tag) {
  for (const v1::ReadMode mode : {v1::READ_MODE_LINEARIZABLE, v1::READ_MODE_QUORUM, v1::READ_MODE_STALE}) {
    if (text == NameOf(mode)) return ReadChoice{.mode = mode};
  }
  ReadChoice choice;
  if (absl::ConsumePrefix(&text, "bounded=")) {
    absl::Duration bound;
    if (!absl::ParseDuration(text, &bound) || bound < absl::Microseconds(1)) return std::nullopt;
    choice.mode = v1::READ_MODE_BOUNDED;
    choice.freshness.set_staleness_max_us(absl::ToInt64Microseconds(bound));
    // etcd's clients would not retry at the leader.
    choice.freshness.set_or_linearizable(true);
    return choice;
  }
  uint64_t revision = 0;
  if (!absl::ConsumePrefix(&text, "at-least=") || !absl::SimpleAtoi(text, &revision)) return std::nullopt;
  choice.mode = v1::READ_MODE_AT_LEAST;
  choice.freshness.set_at_least(ReadToken{cluster_tag, revision}.Encode());
  return choice;
}

}  // namespace decree::rpc::etcd
