#include "rpc/service/kv/restore_jump.h"

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "decree/v1/log.pb.h"
#include "paxos/core/protocol/feature_level.h"

namespace decree::rpc {
namespace {

// A second copy of the command has no effect, so a retry need not wait for the outcome of the first.
constexpr Duration kJumpRetryAfter = Milliseconds(250);

uint64_t WallClockUs() {
  const auto since_1970 = std::chrono::system_clock::now().time_since_epoch();
  return static_cast<uint64_t>(std::max<int64_t>(since_1970 / std::chrono::microseconds(1), 0));
}

}  // namespace

bool RestoreJump::IsRequiredBy(const paxos::Configuration& founding) {
  return founding.restored != paxos::Origin() && founding.level.number >= paxos::kRevisionJumpLevel;
}

void RestoreJump::ProposeIfPending() {
  if (!is_pending() || node_.replica().role() != paxos::Role::kLeader || loop_.Now() < retry_at_) return;
  retry_at_ = loop_.Now() + kJumpRetryAfter;
  v1::Command command;
  command.mutable_jump()->set_clock_us(WallClockUs());
  node_.Propose(
      command.SerializeAsString(), retry_at_, [](const paxos::ProposalEnd&) {}, paxos::Room::kToFree);
}

}  // namespace decree::rpc
