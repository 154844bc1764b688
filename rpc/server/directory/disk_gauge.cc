#include "rpc/server/directory/disk_gauge.h"

#include <algorithm>
#include <utility>

#include <glog/logging.h>

namespace decree::rpc {
namespace {

using paxos::Room;

// What was full has room again when this part of the reserve is left, or of a quota that is smaller, so that it does
// not change its mind with each table that is written and removed.
constexpr int kSlack = 8;

int64_t Signed(uint64_t bytes) { return static_cast<int64_t>(std::min<uint64_t>(bytes, INT64_MAX / 4)); }

// How near the store is to one of its limits, in bytes.
struct Margin {
  bool IsUsedUp(Room before) const { return left < (before == Room::kForAll ? 0 : slack); }
  bool IsLow() const { return left < low_below; }
  int64_t Missing() const { return slack - left; }

  int64_t left = INT64_MAX / 4;
  int64_t slack = 0;
  int64_t low_below = 0;
};

Margin MarginOfDisk(const DiskGauge::Limits& limits, uint64_t free_bytes, uint64_t store_bytes) {
  const int64_t reserve = Signed(limits.reserve_bytes);
  return {.left = Signed(free_bytes) - reserve,
          .slack = reserve / kSlack,
          .low_below = std::max(Signed(store_bytes) / 4, reserve)};
}

Margin MarginOfQuota(const DiskGauge::Limits& limits, uint64_t store_bytes) {
  if (limits.store_bytes_max == 0) return {};
  return {.left = Signed(limits.store_bytes_max) - Signed(store_bytes),
          .slack = Signed(std::min(limits.reserve_bytes, limits.store_bytes_max)) / kSlack,
          .low_below = Signed(store_bytes) / 4};
}

}  // namespace

DiskGauge::DiskGauge(paxos::FileSystem& files, std::string directory, const Limits& limits)
    : files_(files), directory_(std::move(directory)), limits_(limits) {}

void DiskGauge::Measure(uint64_t store_bytes) {
  const StatusOr<uint64_t> free = files_.FreeBytes(directory_);
  if (!free.ok()) {
    LOG_EVERY_T(ERROR, 60) << free.status();
    return;
  }
  free_bytes_ = *free;
  store_bytes_ = store_bytes;
  const Room before = room_.room;
  const Margin disk = MarginOfDisk(limits_, free_bytes_, store_bytes);
  const Margin quota = MarginOfQuota(limits_, store_bytes);
  const bool is_disk_full = disk.IsUsedUp(before);
  const bool is_quota_full = quota.IsUsedUp(before);
  is_low_ = disk.IsLow() || quota.IsLow() || is_disk_full || is_quota_full;
  is_held_by_quota_ = !is_disk_full && (is_quota_full || !disk.IsLow());
  room_ = {};
  if (is_disk_full || is_quota_full) {
    const bool is_half_gone = free_bytes_ < limits_.reserve_bytes / 2;
    room_ = {.room = is_half_gone ? Room::kNone : Room::kToFree,
             .missing_bytes = static_cast<uint64_t>(std::max(disk.Missing(), quota.Missing())),
             .directory = directory_};
  }
  if (room_.room == before) return;
  LOG_IF(WARNING, room_.room != Room::kForAll) << Problems().front();
  LOG_IF(INFO, room_.room == Room::kForAll)
      << directory_ << " has enough free space again: free_mib=" << (free_bytes_ >> 20);
}

std::vector<std::string> DiskGauge::Problems() const {
  if (!is_low_) return {};
  return {is_held_by_quota_ ? ProblemOfQuota() : ProblemOfDisk()};
}

std::string DiskGauge::ProblemOfQuota() const {
  const std::string takes =
      StrCat("its size is ", store_bytes_ >> 20, " MiB, and --store-quota is ", limits_.store_bytes_max >> 20, " MiB");
  if (room_.room == Room::kForAll) return StrCat("the store is nearly full: ", takes);
  return StrCat("the store is full: ", takes,
                "; this node accepts only deletes and compactions. Delete keys and compact until the store is ",
                (room_.missing_bytes >> 20) + 1, " MiB smaller, or raise the quota");
}

std::string DiskGauge::ProblemOfDisk() const {
  const std::string free = StrCat(free_bytes_ >> 20, " MiB are free at ", directory_);
  const uint64_t missing = (room_.missing_bytes >> 20) + 1;
  switch (room_.room) {
    case Room::kNone:
      return StrCat(
          "the disk is full: only ", free, ", and ", missing,
          " MiB more are needed; this node rejects all writes, even deletes. Free some space, or enlarge the disk");
    case Room::kToFree:
      return StrCat(
          "the disk is full except for its reserve: ", free, ", and ", missing,
          " MiB more are needed; this node accepts only deletes and compactions. Free some space, or enlarge the disk");
    case Room::kForAll:
      break;
  }
  return StrCat("the disk is nearly full: ", free, ", of which ", limits_.reserve_bytes >> 20,
                " MiB are reserved (--disk-reserve)");
}

}  // namespace decree::rpc
