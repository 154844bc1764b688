#pragma once
// The jumps that the revision has made, one after each restore from a backup, and one before a migration.
//
// The cluster that a backup came from has usually continued past the backup's revision. Its revisions serve as fencing
// tokens, so a restored cluster must not use them again. Neither may two clusters that are restored from one file.
//
// Part of the replicated state. Not thread-safe.

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "paxos/base/status.h"

namespace decree::kv {

// No change has a revision above `from` and up to `to`.
struct RevisionJump {
  uint64_t epoch = 0;
  uint64_t from = 0;
  uint64_t to = 0;
  uint64_t clock_us = 0;  // the latest wall clock time that this jump or an earlier one was given, or 0
};

class RevisionJumps {
 public:
  // The least distance of a jump.
  static constexpr uint64_t kDistanceMin = uint64_t{1} << 32;
  // The year 2112. A later clock counts as this, which keeps revisions below 2^53.
  static constexpr uint64_t kClockMaxUs = uint64_t{1} << 52;

  // Lua prints 14 digits. A short jump stays below this, because it counts units of 10 µs since 2026.
  static constexpr uint64_t kShortMax = 100'000'000'000'000;
  static constexpr uint64_t kShortUnitUs = 10;
  static constexpr uint64_t kShortEpochUs = 1'767'225'600'000'000;

  RevisionJumps() = default;
  explicit RevisionJumps(std::vector<RevisionJump> jumps) : jumps_(std::move(jumps)) {}

  bool HasJumpedIn(uint64_t epoch) const { return !jumps_.empty() && jumps_.back().epoch == epoch; }
  // Records a jump from `revision`, and returns the new revision.
  // A revision of `kShortMax` or more keeps counting microseconds, to stay ahead of earlier restores that did.
  uint64_t Jump(uint64_t epoch, uint64_t revision, uint64_t clock_us, uint64_t revision_min = 0, bool is_short = false);
  // The revision that lies `count` writes before `newest`, skipping the gaps; 0 if there are not that many.
  uint64_t CountBack(uint64_t newest, uint64_t count) const;
  // The oldest first.
  const std::vector<RevisionJump>& all() const { return jumps_; }

  std::string Encode() const;
  // kDataLoss if the bytes are malformed, or the jumps are out of order.
  static StatusOr<RevisionJumps> Decode(std::string_view bytes);

 private:
  std::vector<RevisionJump> jumps_;
};

}  // namespace decree::kv
