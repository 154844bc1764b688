#include "rpc/service/kv/restore_jump.h"

#include "decree/v1/log.pb.h"
#include "paxos/core/protocol/feature_level.h"
#include "rpc/service/kv/commands.h"

namespace decree::rpc {
namespace {

// A second copy of the command has no effect, so a retry need not wait for the outcome of the first.
constexpr Duration kJumpRetryAfter = Milliseconds(250);

}  // namespace

bool RestoreJump::IsRequiredBy(const paxos::Configuration& founding) {
  return founding.restored != paxos::Origin() && founding.level.number >= paxos::kRevisionJumpLevel;
}

void RestoreJump::ProposeIfPending() {
  if (!is_pending() || node_.replica().role() != paxos::Role::kLeader || loop_.Now() < retry_at_) return;
  retry_at_ = loop_.Now() + kJumpRetryAfter;
  v1::Command command;
  SetJump(node_.replica().configuration().level.number, /*revision_min=*/0, command);
  node_.Propose(
      command.SerializeAsString(), retry_at_, [](const paxos::ProposalEnd&) {}, paxos::Room::kToFree);
}

}  // namespace decree::rpc
