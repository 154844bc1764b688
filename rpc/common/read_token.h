#pragma once
// The token in every answer: how far a cluster's state had come. It is opaque to all but this library and the nodes.

#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace decree::rpc {

struct ReadToken {
  // The end of the cluster's id. A cluster that is restored from a backup gets a new one.
  uint32_t cluster = 0;
  uint64_t revision = 0;

  static uint32_t TagOf(uint64_t cluster_id) { return cluster_id & (kMark - 1); }

  // "2f4a-9c01be", short enough to need no memory of its own. The tag comes last, so that a token that was cut off is
  // noticed.
  std::string Encode() const {
    char text[kRevisionDigitsMax + 1 + kTagDigits];
    char* const dash = std::to_chars(text, text + kRevisionDigitsMax, revision, kBase).ptr;
    char* const end = std::to_chars(dash, dash + 1 + kTagDigits, kMark | cluster, kBase).ptr;
    *dash = '-';
    return {text, end};
  }

  // Nothing if the text is no token.
  static std::optional<ReadToken> Decode(std::string_view text) {
    ReadToken token;
    const char* const end = text.data() + text.size();
    const auto [dash, error] = std::from_chars(text.data(), end, token.revision, kBase);
    if (error != std::errc() || end - dash != 1 + kTagDigits || *dash != '-') return std::nullopt;
    if (std::from_chars(dash + 1, end, token.cluster, kBase).ptr != end) return std::nullopt;
    return token;
  }

  friend bool operator==(const ReadToken&, const ReadToken&) = default;

  static constexpr int kBase = 16;
  static constexpr int kRevisionDigitsMax = 16;
  static constexpr int kTagDigits = 6;
  // A digit before the tag, which keeps its leading zeros.
  static constexpr uint32_t kMark = 1 << 4 * kTagDigits;
};

}  // namespace decree::rpc
