#include "rpc/service/leader_hint.h"

namespace decree::rpc {

void AddLeader(const paxos::Replica& replica, Failure& failure) {
  v1::ErrorDetail& detail = failure.detail;
  const paxos::Member* const leader = replica.configuration().Find(replica.leader());
  const bool might_help = failure.code == absl::StatusCode::kUnavailable;
  // If this node leads and yet cannot help, it is about to step down.
  if (leader != nullptr && !(might_help && leader->id == replica.self().node)) {
    detail.set_leader(leader->id.value());
    detail.set_leader_address(leader->client_address);
  } else if (might_help && (detail.reason() == v1::ErrorDetail::REASON_UNSPECIFIED ||
                            detail.reason() == v1::ErrorDetail::REASON_NOT_LEADER)) {
    detail.set_reason(v1::ErrorDetail::REASON_ASK_ANOTHER);
  }
}

Failure NotLeading(const paxos::Replica& replica) {
  Failure failure =
      NotExecuted(absl::StatusCode::kUnavailable, StrCat("n", replica.self().node.value(), " is not the leader"));
  failure.detail.set_reason(v1::ErrorDetail::REASON_NOT_LEADER);
  AddLeader(replica, failure);
  return failure;
}

std::string HearsNoQuorum(const paxos::Replica& replica) {
  return StrCat("no leader: n", replica.self().node.value(), " cannot reach a quorum; try another node");
}

}  // namespace decree::rpc
