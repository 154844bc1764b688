#include "rpc/service/admin/member_codec.h"

#include <algorithm>

#include "rpc/common/host_port.h"

namespace decree::rpc {
namespace {

using paxos::NodeId;

Status CheckAddress(const std::string& address, const char* whose) {
  const std::string problem = MemberAddressProblem(address);
  if (problem.empty()) return OkStatus();
  return absl::InvalidArgumentError(StrCat("the ", whose, " address: ", problem));
}

}  // namespace

v1::Member ToWire(const paxos::Member& member) {
  v1::Member wire;
  wire.set_id(member.id.value());
  wire.set_peer_address(member.peer_address);
  wire.set_client_address(member.client_address);
  wire.set_voter(member.voter);
  return wire;
}

v1::FeatureLevel ToWire(const paxos::FeatureLevel& level) {
  v1::FeatureLevel wire;
  wire.set_number(level.number);
  wire.set_version(level.version);
  return wire;
}

StatusOr<paxos::MemberChange> FromWire(const v1::ChangeMembersRequest& request, const paxos::FeatureLevel& own) {
  using Kind = v1::ChangeMembersRequest::ChangeCase;
  switch (request.change_case()) {
    case Kind::kAdd: {
      const auto& add = request.add();
      if (add.incarnation() == 0) return absl::InvalidArgumentError("a new member needs an incarnation");
      RETURN_IF_ERROR(CheckAddress(add.peer_address(), "peer"));
      RETURN_IF_ERROR(CheckAddress(add.client_address(), "client"));
      return paxos::AddLearner{.incarnation = paxos::Incarnation(add.incarnation()),
                               .peer_address = add.peer_address(),
                               .client_address = add.client_address(),
                               .replaces = NodeId(add.replaces()),
                               .speaks = std::max(add.speaks(), 1U)};
    }
    case Kind::kPromote:
      return paxos::PromoteMember{NodeId(request.promote().node())};
    case Kind::kRemove:
      return paxos::RemoveMember{NodeId(request.remove().node())};
    case Kind::kReplace:
      return paxos::ReplaceMember{.node = NodeId(request.replace().node()), .by = NodeId(request.replace().by())};
    case Kind::kMove: {
      const auto& move = request.move();
      if (!move.peer_address().empty()) RETURN_IF_ERROR(CheckAddress(move.peer_address(), "peer"));
      if (!move.client_address().empty()) RETURN_IF_ERROR(CheckAddress(move.client_address(), "client"));
      return paxos::MoveMember{
          .node = NodeId(move.node()), .peer_address = move.peer_address(), .client_address = move.client_address()};
    }
    case Kind::kFinishUpgrade:
      return paxos::RaiseLevel{own};
    case Kind::CHANGE_NOT_SET:
      break;
  }
  return absl::InvalidArgumentError("the request names no change that this version knows");
}

NodeId Subject(const paxos::MemberChange& change, const paxos::Configuration& after) {
  if (const auto* const add = std::get_if<paxos::AddLearner>(&change)) {
    const auto found = std::find_if(after.members.begin(), after.members.end(), [add](const paxos::Member& member) {
      return member.incarnation == add->incarnation;
    });
    return found != after.members.end() ? found->id : paxos::kNoNode;
  }
  if (const auto* const replace = std::get_if<paxos::ReplaceMember>(&change)) return replace->by;
  if (const auto* const promote = std::get_if<paxos::PromoteMember>(&change)) return promote->node;
  if (const auto* const remove = std::get_if<paxos::RemoveMember>(&change)) return remove->node;
  if (const auto* const move = std::get_if<paxos::MoveMember>(&change)) return move->node;
  return paxos::kNoNode;
}

}  // namespace decree::rpc
