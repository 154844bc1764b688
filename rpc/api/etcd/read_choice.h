#pragma once
// The read mode that a client of etcd's API chooses with the metadata `decree-read`.

#include <cstdint>
#include <optional>

#include "absl/strings/string_view.h"
#include "decree/v1/kv.pb.h"

namespace decree::rpc::etcd {

inline constexpr char kReadChoiceError[] =
    "the metadata decree-read must be linearizable, quorum, stale, bounded=DURATION (such as 200ms) or "
    "at-least=REVISION";

struct ReadChoice {
  v1::ReadMode mode = v1::READ_MODE_LINEARIZABLE;
  v1::Freshness freshness;
};

// Returns nothing if the text is malformed. `cluster_tag` is that of this cluster's read tokens.
std::optional<ReadChoice> ParseReadChoice(absl::string_view text, uint32_t cluster_tag);

}  // namespace decree::rpc::etcd
