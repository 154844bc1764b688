#include "paxos/core/protocol/member_change.h"

#include <algorithm>
#include <utility>

#include "paxos/base/overloaded.h"

namespace decree::paxos {
namespace {

std::string Name(NodeId node) { return StrCat("n", node.value()); }

// The one that a change speaks of; null if it was removed.
StatusOr<Member*> FindFormer(Configuration& configuration, NodeId node) {
  for (Member& member : configuration.members) {
    if (member.id == node) return &member;
  }
  if (configuration.IsFormer(node)) return nullptr;
  return absl::NotFoundError(StrCat("the cluster has never had a member ", Name(node)));
}

StatusOr<Member*> Find(Configuration& configuration, NodeId node) {
  ASSIGN_OR_RETURN(Member* const member, FindFormer(configuration, node));
  if (member != nullptr) return member;
  return absl::FailedPreconditionError(RemovalNotice(node));
}

void Erase(Configuration& configuration, NodeId node) {
  std::erase_if(configuration.members, [node](const Member& member) { return member.id == node; });
}

Status Change(const AddLearner& add, Configuration& configuration) {
  const auto is_there = [&](const Member& member) { return member.incarnation == add.incarnation; };
  if (std::any_of(configuration.members.begin(), configuration.members.end(), is_there)) return OkStatus();
  if (add.speaks < configuration.level.number) return NeedsNewerVersion(configuration.level);
  if (add.replaces != kNoNode) {
    ASSIGN_OR_RETURN(const Member* const old, FindFormer(configuration, add.replaces));
    if (old == nullptr) {
      return absl::FailedPreconditionError(
          StrCat(Name(add.replaces),
                 " is no longer a member, so it cannot be replaced. To add a member, leave out `--replace`"));
    }
  }
  const NodeId id = configuration.NextId();
  configuration.members.push_back({.id = id,
                                   .incarnation = add.incarnation,
                                   .voter = false,
                                   .peer_address = add.peer_address,
                                   .client_address = add.client_address});
  configuration.next_id = NodeId(id.value() + 1);
  return OkStatus();
}

Status Change(const PromoteMember& promote, Configuration& configuration) {
  ASSIGN_OR_RETURN(Member* const member, Find(configuration, promote.node));
  member->voter = true;
  return OkStatus();
}

Status Change(const RemoveMember& remove, Configuration& configuration) {
  RETURN_IF_ERROR(FindFormer(configuration, remove.node).status());
  Erase(configuration, remove.node);
  if (configuration.VoterCount() > 0) return OkStatus();
  return absl::FailedPreconditionError(StrCat(Name(remove.node), " is the only voting member"));
}

Status Change(const ReplaceMember& replace, Configuration& configuration) {
  ASSIGN_OR_RETURN(const Member* const old, FindFormer(configuration, replace.node));
  ASSIGN_OR_RETURN(Member* const heir, Find(configuration, replace.by));
  if (old == heir) return absl::FailedPreconditionError(StrCat(Name(replace.by), " cannot replace itself"));
  if (old != nullptr && heir->voter) {
    return absl::FailedPreconditionError(
        StrCat(Name(replace.by), " is already a voting member; only a learner can replace another member"));
  }
  if (old == nullptr && !heir->voter) {
    return absl::FailedPreconditionError(StrCat(Name(replace.node), " is no longer a member, so ", Name(replace.by),
                                                " cannot replace it. Promote the learner (`decree member promote ",
                                                Name(replace.by), "`), or remove it (`decree member remove ",
                                                Name(replace.by), "`)"));
  }
  heir->voter = true;
  Erase(configuration, replace.node);
  return OkStatus();
}

Status Change(const MoveMember& move, Configuration& configuration) {
  ASSIGN_OR_RETURN(Member* const member, Find(configuration, move.node));
  if (!move.peer_address.empty()) member->peer_address = move.peer_address;
  if (!move.client_address.empty()) member->client_address = move.client_address;
  return OkStatus();
}

Status Change(const RaiseLevel& raise, Configuration& configuration) {
  if (raise.level.number > configuration.level.number) configuration.level = raise.level;
  return OkStatus();
}

bool HasMoved(const Member& member, const Configuration& before) {
  const Member* const old = before.Find(member.id);
  return old == nullptr || old->peer_address != member.peer_address || old->client_address != member.client_address;
}

// Whoever comes or moves may have the addresses of the one that it replaces, and of no other.
Status CheckAddresses(const Configuration& before, const Configuration& after, NodeId replaced) {
  for (const Member& member : after.members) {
    if (!HasMoved(member, before)) continue;
    if (member.peer_address == member.client_address) {
      return absl::FailedPreconditionError(
          StrCat(member.peer_address,
                 " cannot be both the client address and the peer address; each needs a port of its own"));
    }
    for (const Member& other : after.members) {
      if (other.id == member.id || other.id == replaced) continue;
      for (const std::string& address : {member.peer_address, member.client_address}) {
        if (address != other.peer_address && address != other.client_address) continue;
        return absl::FailedPreconditionError(
            StrCat(Name(member.id), " and ", Name(other.id), " would have the same address, ", address, ". If ",
                   Name(other.id), " is permanently lost, replace it (`decreed join --replace ", Name(other.id),
                   "`), or remove it (`decree member remove ", Name(other.id), "`)"));
      }
    }
  }
  return OkStatus();
}

void FitQuorums(const Configuration& before, Configuration& after) {
  const uint32_t voters = after.VoterCount();
  const uint32_t majority = MajorityOf(before.VoterCount());
  const bool had_majorities = before.q1 == majority && before.q2 == majority;
  after.q2 = had_majorities ? MajorityOf(voters) : std::min(before.q2, voters);
  after.q1 = had_majorities ? after.q2 : voters - after.q2 + 1;
}

}  // namespace

StatusOr<Configuration> After(const MemberChange& change, const Configuration& before) {
  Configuration after = before;
  RETURN_IF_ERROR(std::visit([&](const auto& wanted) { return Change(wanted, after); }, change));
  if (after == before) return before;
  if (after.VoterCount() != before.VoterCount()) FitQuorums(before, after);
  // Of a founding record it is the members themselves who tell it.
  after.next_id = std::max(before.NextId(), after.NextId());
  RETURN_IF_ERROR(after.Validate());
  const auto* const add = std::get_if<AddLearner>(&change);
  RETURN_IF_ERROR(CheckAddresses(before, after, add != nullptr ? add->replaces : kNoNode));
  return after;
}

std::string RemovalNotice(NodeId node) {
  return StrCat(
      Name(node),
      " was removed from the cluster; to add the machine again, run `decreed join` with an empty data directory");
}

}  // namespace decree::paxos
