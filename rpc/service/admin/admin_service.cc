#include "rpc/service/admin/admin_service.h"

#include <string>
#include <utility>

#include "rpc/common/failure.h"
#include "rpc/common/legacy_status.h"
#include "rpc/service/leader_hint.h"

namespace decree::rpc {
namespace {

using absl::StatusCode;
using paxos::NodeId;
using paxos::TransferResult;

// Longer than any sensible election timeout.
constexpr Duration kTransferPatience = Seconds(10);
// A node hands leadership over so often at most when it is asked to.
constexpr size_t kTransfersMax = 3;
constexpr Duration kTransfersIn = Seconds(15);
// How long a status request waits for room for its answer.
constexpr Duration kStatusPatience = Seconds(5);

Failure Refusal(TransferResult result, NodeId heir, const paxos::Replica& replica) {
  const std::string name = StrCat("n", heir.value());
  switch (result) {
    case TransferResult::kNoOther:
      return NotExecuted(StatusCode::kFailedPrecondition, "there is no other voting member that could lead");
    case TransferResult::kNoVoter:
      return NotExecuted(StatusCode::kFailedPrecondition, StrCat(name, " is not a voting member of the cluster"));
    case TransferResult::kHeirUnheard:
      return NotExecuted(StatusCode::kFailedPrecondition,
                         StrCat(name, " has not responded recently; check that it is running"));
    case TransferResult::kHeirUnready:
      return NotExecuted(StatusCode::kFailedPrecondition,
                         StrCat(name, " has just started, and cannot lead yet; try again in a moment"));
    case TransferResult::kHeirBehind:
      return NotExecuted(StatusCode::kFailedPrecondition,
                         StrCat(name, " is far behind; try again when it has caught up"));
    case TransferResult::kBegun:
    case TransferResult::kNotLeader:
      break;
  }
  return NotLeading(replica);
}

}  // namespace

AdminService::AdminService(Scheduler& loop, paxos::Node& node, NodeStatusReport& report)
    : loop_(loop), node_(node), report_(report), patience_(loop.timers(), [this] { EndTransfer(); }) {}

void AdminService::Serve(const CallPtr<v1::NodeStatusRequest, v1::NodeStatusResponse>& call) { OnStatus(call); }

void AdminService::Serve(const CallPtr<v1::StatusRequest, v1::StatusResponse>& call) { OnStatus(call); }

void AdminService::Serve(const CallPtr<v1::ClearAlarmsRequest, v1::ClearAlarmsResponse>& call) {
  NodeStatusReport::AddAlarms(node_.replica(), *call->response().mutable_alarms());
  node_.ClearAlarms();
  call->Finish();
}

void AdminService::Fill(v1::StatusResponse& legacy) {
  v1::NodeStatusResponse status;
  report_.Fill(status);
  legacy = ToLegacyStatus(status);
}

template <typename Request, typename Response>
void AdminService::OnStatus(const CallPtr<Request, Response>& call) {
  call->taker().WhenRoom(
      loop_.Now() + kStatusPatience, [] { return Budget::Size::kSmall; },
      [this, call](bool has_room) {
        if (!has_room) return call->Fail(Overloaded(kNoRoomForAnswer));
        Fill(call->response());
        call->Finish();
      });
}

void AdminService::Serve(TransferCall call) {
  if (transferring_ != nullptr) {
    return call->Fail(NotExecuted(StatusCode::kFailedPrecondition, "another leadership transfer is in progress"));
  }
  const NodeId heir(call->request().heir());
  if (node_.replica().role() == paxos::Role::kLeader && heir == node_.replica().self().node) {
    call->response().set_leader(heir.value());
    return call->Finish();
  }
  // Another node is named even to those who have asked too often.
  if (node_.replica().role() == paxos::Role::kLeader && !HasRest(loop_.Now())) {
    return call->Fail(
        NotExecuted(StatusCode::kResourceExhausted,
                    StrCat("n", node_.replica().self().node.value(), " has transferred leadership ", kTransfersMax,
                           " times within ", kTransfersIn / Seconds(1), " seconds; wait a moment")));
  }
  const paxos::Ballot ballot = node_.replica().ballot();
  const TransferResult result = node_.TransferLeadership(heir);
  if (result != TransferResult::kBegun) return call->Fail(Refusal(result, heir, node_.replica()));
  begun_.push_back(loop_.Now());
  transferring_ = std::move(call);
  given_up_ = ballot;
  patience_.Set(loop_.Now() + kTransferPatience);
}

bool AdminService::HasRest(Time now) {
  while (!begun_.empty() && now - begun_.front() > kTransfersIn) begun_.pop_front();
  return begun_.size() < kTransfersMax;
}

void AdminService::AfterTurn() {
  if (transferring_ == nullptr) return;
  const NodeId leader = node_.replica().leader();
  const bool another_leads = leader != paxos::kNoNode && leader != node_.replica().self().node;
  if (another_leads || LeadsAgain()) EndTransfer();
}

bool AdminService::LeadsAgain() const {
  return node_.replica().leader() == node_.replica().self().node && node_.replica().ballot() != given_up_;
}

void AdminService::EndTransfer() {
  patience_.Cancel();
  const TransferCall call = std::exchange(transferring_, nullptr);
  const NodeId leader = node_.replica().leader();
  if (LeadsAgain()) {
    return call->Fail(NotExecuted(
        StatusCode::kFailedPrecondition,
        StrCat("the transfer failed: no other node took over, and n", leader.value(), " is the leader again")));
  }
  if (leader == paxos::kNoNode || leader == node_.replica().self().node) {
    return call->Fail(OutcomeUnknown(StatusCode::kDeadlineExceeded,
                                     "the leader stepped down, but no node has been elected yet; see `decree status`"));
  }
  call->response().set_leader(leader.value());
  call->Finish();
}

}  // namespace decree::rpc
