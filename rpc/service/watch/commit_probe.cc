#include "rpc/service/watch/commit_probe.h"

#include <algorithm>

namespace decree::rpc {

bool CommitProbe::HasUndecided() const {
  const paxos::Replica& replica = node_.replica();
  return replica.role() == paxos::Role::kFollower && replica.leader() != paxos::kNoNode &&
         replica.acceptor().last_slot() > replica.chosen_index();
}

void CommitProbe::AskIfBehind() {
  if (is_asking_ || !HasUndecided()) return;
  if (asked_at_ != node_.replica().chosen_index()) {
    backoff_ = Duration::zero();
  } else if (timer_.is_set()) {
    return;
  }
  timer_.Set(loop_.Now() + backoff_);
}

void CommitProbe::Ask() {
  if (!HasUndecided()) return;
  asked_at_ = node_.replica().chosen_index();
  backoff_ = std::clamp(2 * backoff_, Milliseconds(1), Seconds(1));
  is_asking_ = true;
  node_.Read([this](paxos::ReadEnd) { is_asking_ = false; });
}

}  // namespace decree::rpc
