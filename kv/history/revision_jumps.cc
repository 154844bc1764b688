#include "kv/history/revision_jumps.h"

#include <algorithm>

#include "paxos/base/byte_reader.h"

namespace decree::kv {

namespace {

// A clock after the year 2054 counts as that.
uint64_t ShortUnitsAt(uint64_t clock_us) {
  const uint64_t since_epoch_us = clock_us - std::min(clock_us, RevisionJumps::kShortEpochUs);
  return std::min(since_epoch_us / RevisionJumps::kShortUnitUs, RevisionJumps::kShortMax / 10 * 9);
}

}  // namespace

uint64_t RevisionJumps::Jump(uint64_t epoch, uint64_t revision, uint64_t clock_us, uint64_t revision_min,
                             bool is_short) {
  clock_us = std::min(clock_us, kClockMaxUs);
  // After an earlier jump the revision can be ahead of the clock. The time since then makes two restores of such a
  // backup differ.
  const bool has_earlier = !jumps_.empty() && (!is_short || jumps_.back().clock_us != 0);
  const uint64_t earlier_us = has_earlier ? jumps_.back().clock_us : clock_us;
  clock_us = std::max(clock_us, earlier_us);
  uint64_t target = std::max({clock_us, revision + kDistanceMin + (clock_us - earlier_us), revision_min});
  if (is_short && revision < kShortMax) {
    const uint64_t elapsed = ShortUnitsAt(clock_us) - ShortUnitsAt(earlier_us);
    // A caller that names a minimum knows the revisions that it must exceed, and needs no clock.
    target = std::max(revision_min != 0 ? revision_min : ShortUnitsAt(clock_us),
                      revision + kDistanceMin / kShortUnitUs + elapsed);
  }
  jumps_.push_back({.epoch = epoch, .from = revision, .to = target, .clock_us = clock_us});
  return target;
}

uint64_t RevisionJumps::CountBack(uint64_t newest, uint64_t count) const {
  for (auto jump = jumps_.rbegin(); jump != jumps_.rend() && count > newest - jump->to; ++jump) {
    count -= newest - jump->to;
    newest = jump->from;
  }
  return newest - std::min(newest, count);
}

std::string RevisionJumps::Encode() const {
  std::string bytes;
  for (const RevisionJump& jump : jumps_) {
    for (const uint64_t field : {jump.epoch, jump.from, jump.to, jump.clock_us}) PutU64(bytes, field);
  }
  return bytes;
}

StatusOr<RevisionJumps> RevisionJumps::Decode(std::string_view bytes) {
  std::vector<RevisionJump> jumps;
  for (ByteReader reader(bytes); !reader.AtEnd();) {
    const RevisionJump jump{.epoch = reader.U64(), .from = reader.U64(), .to = reader.U64(), .clock_us = reader.U64()};
    const bool is_in_order = jump.from < jump.to && (jumps.empty() || jumps.back().to <= jump.from);
    if (!reader.ok() || !is_in_order) return absl::DataLossError("the record of revision jumps is malformed");
    jumps.push_back(jump);
  }
  return RevisionJumps(std::move(jumps));
}

}  // namespace decree::kv
