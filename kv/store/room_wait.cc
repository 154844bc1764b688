#include "kv/store/room_wait.h"

#include <glog/logging.h>

#include "paxos/base/rare_case.h"

namespace decree::kv {
namespace {

constexpr int kTryAgainAfterMicroseconds = 200'000;
constexpr int kTellEverySeconds = 10;

}  // namespace

Status RoomWait::Try(const std::function<Status()>& write) {
  Status written = write();
  if (!absl::IsResourceExhausted(written)) return written;
  RARE_CASE("the store waited for room on the disk");
  ++waiting_;
  while (absl::IsResourceExhausted(written) && !has_ended_) {
    LOG_EVERY_T(ERROR, kTellEverySeconds) << "the disk is full; writes to the store wait for free space: " << written;
    host_.SleepForMicroseconds(kTryAgainAfterMicroseconds);
    written = write();
  }
  --waiting_;
  return written;
}

}  // namespace decree::kv
