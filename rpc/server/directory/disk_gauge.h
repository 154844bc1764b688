#pragma once
// How much room there is on the disk with a node's data.
//
// Part of the disk is a reserve that no client's write may take: without it nothing could be merged or removed any
// more, and a full disk would stay full.
//
// Not thread-safe.

#include <cstdint>
#include <string>
#include <vector>

#include "paxos/base/time.h"
#include "paxos/core/protocol/disk_room.h"
#include "paxos/fs/file_system.h"

namespace decree::rpc {

class DiskGauge {
 public:
  struct Limits {
    uint64_t reserve_bytes = 0;
    uint64_t store_bytes_max = 0;  // 0: what the disk has less the reserve
  };

  // `files` must outlive this object.
  DiskGauge(paxos::FileSystem& files, std::string directory, const Limits& limits);

  // Looks again. `store_bytes`: what the store takes now.
  void Measure(uint64_t store_bytes);
  const paxos::DiskRoom& room() const { return room_; }
  uint64_t free_bytes() const { return free_bytes_; }
  // When to look again: a disk can be full in a second.
  Duration LookAgainAfter() const { return is_low_ ? Milliseconds(100) : Seconds(1); }
  // That there is not enough, or soon will not be; for the operator.
  std::vector<std::string> Problems() const;

 private:
  std::string ProblemOfDisk() const;
  std::string ProblemOfQuota() const;

  paxos::FileSystem& files_;
  const std::string directory_;
  const Limits limits_;
  uint64_t free_bytes_ = 0;
  uint64_t store_bytes_ = 0;
  bool is_low_ = false;            // a fifth is left, or less
  bool is_held_by_quota_ = false;  // rather than by the disk
  paxos::DiskRoom room_;
};

}  // namespace decree::rpc
