#include "rpc/service/admin/member_changes.h"

#include <algorithm>
#include <utility>

#include "rpc/service/admin/member_codec.h"
#include "rpc/service/leader_hint.h"

namespace decree::rpc {
namespace {

using absl::StatusCode;
using paxos::NodeId;

constexpr Duration kTryEvery = Milliseconds(20);
constexpr Duration kChangePatienceMax = Seconds(60);
constexpr size_t kChangesMax = 64;

}  // namespace

struct MemberChanges::Change {
  v1::ChangeMembersRequest request;
  paxos::MemberChange wanted;
  Time answer_by;  // before the caller has given up, so that it learns why
  bool was_forwarded = false;
  OnEnd done;                     // null once it has ended
  bool is_at_leader = false;      // another node has it
  std::string why = "no leader";  // it is not in force yet
};

MemberChanges::MemberChanges(Scheduler& loop, paxos::Node& node, const paxos::LogIdentity& identity,
                             Forwarder& forwarder)
    : loop_(loop), node_(node), identity_(identity), forwarder_(forwarder), timer_(loop.timers(), [this] {
        TryAll();
      }) {}

void MemberChanges::Serve(const CallPtr<v1::ChangeMembersRequest, v1::ChangeMembersResponse>& call) {
  Start(call->request(), call->TimeLeft(),
        [call](const std::optional<Failure>& failure, const v1::ChangeMembersResponse& response) {
          if (failure.has_value()) return call->Fail(*failure);
          call->response() = response;
          call->Finish();
        });
}

void MemberChanges::OnForwarded(const ForwardedCall& call) {
  v1::ChangeMembersRequest request;
  if (!request.ParseFromString(call.command())) {
    return call.Fail(NotExecuted(
        StatusCode::kInvalidArgument,
        "another node forwarded a malformed membership change; run the same version of decreed on all nodes"));
  }
  Start(request, call.time_left(), /*was_forwarded=*/true,
        [call](const std::optional<Failure>& failure, const v1::ChangeMembersResponse& response) {
          failure.has_value() ? call.Fail(*failure) : call.Answer(response.SerializeAsString());
        });
}

void MemberChanges::Start(const v1::ChangeMembersRequest& request, Duration time_left, bool was_forwarded, OnEnd done) {
  StatusOr<paxos::MemberChange> wanted = FromWire(request, node_.replica().speaks());
  if (!wanted.ok()) {
    return done(NotExecuted(StatusCode::kInvalidArgument, std::string(wanted.status().message())), {});
  }
  if (changes_.size() >= kChangesMax)
    return done(Overloaded("too many membership changes are in progress; try again later"), {});
  changes_.push_back(
      std::make_shared<Change>(Change{.request = request,
                                      .wanted = *std::move(wanted),
                                      .answer_by = loop_.Now() + std::min(time_left, kChangePatienceMax) * 9 / 10,
                                      .was_forwarded = was_forwarded,
                                      .done = std::move(done)}));
  TryAll();
}

void MemberChanges::TryAll() {
  for (const ChangePtr& change : std::list<ChangePtr>(changes_)) Try(change);
  changes_.remove_if([](const ChangePtr& change) { return change->done == nullptr; });
  if (!changes_.empty()) timer_.Set(loop_.Now() + kTryEvery);
}

void MemberChanges::Try(const ChangePtr& change) {
  if (change->done == nullptr) return;
  if (loop_.Now() >= change->answer_by) {
    return End(*change, OutcomeUnknown(StatusCode::kDeadlineExceeded,
                                       StrCat("the change has not taken effect yet: ", change->why,
                                              "; it is safe to repeat the request")));
  }
  const paxos::Replica& replica = node_.replica();
  const NodeId leader = replica.leader();
  if (leader == replica.self().node) return Decide(*change);
  if (replica.IsCutOff(loop_.Now())) {
    return End(*change, AskAnother(HearsNoQuorum(replica)));
  }
  if (change->was_forwarded) return End(*change, NotLeading(replica));
  if (!change->is_at_leader && leader != paxos::kNoNode && forwarder_.IsConnected(leader)) Forward(change, leader);
}

void MemberChanges::Decide(Change& change) {
  const bool accepts_risk = change.request.accept_risk();
  const Status status = change.request.dry_run() ? node_.CheckChange(change.wanted, accepts_risk)
                                                 : node_.ChangeMembers(change.wanted, accepts_risk);
  if (status.ok()) return End(change, std::nullopt, Describe(change));
  if (absl::IsUnavailable(status)) {
    change.why = std::string(status.message());
    return;
  }
  End(change, NotExecuted(status.code(), std::string(status.message())));
}

void MemberChanges::Forward(const ChangePtr& change, NodeId leader) {
  change->is_at_leader = true;
  change->why = StrCat("the leader n", leader.value(), " has not responded");
  forwarder_.Forward(
      leader, std::make_shared<const std::string>(change->request.SerializeAsString()), change->answer_by,
      [this, change](ForwardEnd end) { OnForwardEnd(*change, std::move(end)); }, Forwarder::Kind::kMemberChange);
}

void MemberChanges::OnForwardEnd(Change& change, ForwardEnd end) {
  change.is_at_leader = false;
  if (change.done == nullptr) return;
  v1::ChangeMembersResponse response;
  if (end.kind == ForwardEnd::Kind::kResult && response.ParseFromString(end.result)) {
    return End(change, std::nullopt, response);
  }
  // It may be asked for again, so all that is not decided goes on.
  const bool is_refused = end.kind == ForwardEnd::Kind::kFailure && end.failure.code != StatusCode::kUnavailable;
  if (is_refused) End(change, end.failure);
}

void MemberChanges::End(Change& change, const std::optional<Failure>& failure,
                        const v1::ChangeMembersResponse& response) {
  std::exchange(change.done, nullptr)(failure, response);
}

v1::ChangeMembersResponse MemberChanges::Describe(const Change& change) const {
  // It can be, so nothing is refused here.
  const paxos::Configuration after = After(change.wanted, node_.replica().configuration()).value();
  v1::ChangeMembersResponse response;
  for (const paxos::Member& member : after.members) *response.add_members() = ToWire(member);
  response.set_node(Subject(change.wanted, after).value());
  response.set_cluster(identity_.cluster);
  response.set_founding(identity_.founding.Encode());
  response.set_configuration(after.Encode());
  *response.mutable_level() = ToWire(after.level);
  return response;
}

}  // namespace decree::rpc
