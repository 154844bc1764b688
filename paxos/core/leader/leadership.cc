#include "paxos/core/leader/leadership.h"

#include <algorithm>
#include <utility>

#include "paxos/base/planted_bug.h"
#include "paxos/base/rare_case.h"

namespace decree::paxos {

Leadership::Leadership(const Options& options, NodeId self, uint64_t last_probe, Time now)
    : options_(options), self_(self), since_(now), lease_(last_probe), heartbeat_at_(now) {}

Heartbeat Leadership::NextHeartbeat(Ballot ballot, Slot chosen_index, Time now) {
  heartbeat_at_ = now + options_.heartbeat;
  return {.ballot = ballot, .probe = lease_.NextProbe(now), .chosen_index = chosen_index};
}

void Leadership::OnHeartbeatAck(NodeId from, const HeartbeatAck& ack, Time now) {
  if (const auto round_trip = lease_.OnAck(from, ack.probe, now)) round_trips_.OnAnswer(from, *round_trip, now);
  Peer& peer = peers_[from];
  peer.chosen_index = std::max(peer.chosen_index, ack.chosen_index);
  peer.heard = now;
  peer.ready_at = now + ack.refuses_for;
  peer.disk = ack.disk;
  peer.disk_delay = ack.disk_delay;
}

bool Leadership::IsOutpaced(const Configuration& configuration, Duration own_delay, Time now) {
  // One write can take several syncs, for example at the start of a segment.
  constexpr int kSpeedUpMin = 10;
  const Duration delay_max = std::max(own_delay, options_.election_timeout_min) / kSpeedUpMin;
  const auto faster = std::ranges::count_if(peers_, [&](const auto& entry) {
    const auto& [id, peer] = entry;
    return id != self_ && configuration.IsVoter(id) && IsHeard(peer, now) && peer.disk_delay <= delay_max;
  });
  const bool is_slower = own_delay >= options_.heartbeat && faster >= std::max(configuration.q1, configuration.q2);
  outpaced_since_ = is_slower ? std::min(outpaced_since_, now) : kTimeNever;
  // The peers' first reports may predate a stall that they share, and a shared stall does not end everywhere at once.
  return is_slower && now - outpaced_since_ >= options_.election_timeout_min;
}

bool Leadership::IsQuorumSilent(const Configuration& configuration, Time now) const {
  // A leader that steps down in time serves nothing stale even without a lease.
  if (IsPlanted(PlantedBug::kReadWithoutLease)) return false;
  const uint32_t needed = std::max(configuration.q2, configuration.LeaseQuorum());
  const Duration timeout = options_.election_timeout_min;
  const Duration probe_age = now - lease_.HeardSince(configuration, needed, since_);
  if (probe_age <= timeout) return false;
  // On a busy leader some round trips span several event loop iterations. Late acknowledgements show that the followers
  // still follow, and a successor would get the same load. If all are late, the link is slow, and a successor may help.
  const auto heard = std::ranges::count_if(peers_, [&](const auto& entry) {
    const auto& [id, peer] = entry;
    return configuration.IsVoter(id) && now - peer.heard <= timeout && round_trips_.To(id) <= timeout / 2;
  });
  return heard < needed || probe_age > 2 * timeout;
}

std::optional<FullDisk> Leadership::FindFullDisk(const Configuration& configuration, Room needed, Time now) const {
  uint32_t with_room = 0;  // as far as is known
  std::optional<FullDisk> fullest;
  for (const Member& member : configuration.members) {
    if (!member.voter) continue;
    const auto found = peers_.find(member.id);
    if (found == peers_.end()) {
      ++with_room;
      continue;
    }
    const Peer& peer = found->second;
    // Its room is of no use.
    if (now - peer.heard > options_.election_timeout_max) continue;
    if (peer.disk.room >= needed) {
      ++with_room;
    } else if (!fullest.has_value() || peer.disk.missing_bytes > fullest->disk.missing_bytes) {
      fullest = {.node = member.id, .disk = peer.disk};
    }
  }
  return with_room < configuration.q2 ? fullest : std::nullopt;
}

bool Leadership::IsReady(NodeId member, Slot dropped_index, Time now) const {
  const auto peer = peers_.find(member);
  return peer != peers_.end() && IsHeard(peer->second, now) && peer->second.chosen_index >= dropped_index;
}

bool Leadership::KnowsWhoIsReachable(const Configuration& configuration, Time now) const {
  const auto has_responded = [this](const Member& member) { return peers_.contains(member.id); };
  return now - since_ > options_.HeardFor() ||
         std::all_of(configuration.members.begin(), configuration.members.end(), has_responded);
}

TransferResult Leadership::CheckHeir(NodeId heir, const Configuration& configuration, Slot dropped_index,
                                     Time now) const {
  if (heir == self_ || !configuration.IsVoter(heir)) return TransferResult::kNoVoter;
  const auto peer = peers_.find(heir);
  if (peer == peers_.end() || !IsHeard(peer->second, now)) return TransferResult::kHeirUnheard;
  if (peer->second.ready_at > now) return TransferResult::kHeirUnready;
  if (peer->second.chosen_index < dropped_index) return TransferResult::kHeirBehind;
  return TransferResult::kBegun;
}

void Leadership::BeginTransfer(NodeId heir, Time now) {
  heir_ = heir;
  if (!transfer_until_.has_value()) transfer_until_ = now + options_.election_timeout_min;
}

bool Leadership::IsTransferDue(const Configuration& configuration, size_t slots_in_flight, Time now) const {
  if (!IsTransferring()) return false;
  if (now >= *transfer_until_) return true;
  // A new leader knows no successor until a voter acknowledges its first heartbeat.
  return slots_in_flight == 0 && (Heir(configuration, now) != kNoNode || KnowsWhoIsReachable(configuration, now));
}

NodeId Leadership::Heir(const Configuration& configuration, Time now) const {
  return heir_ == kNoNode ? MostAdvancedPeer(configuration, now) : heir_;
}

NodeId Leadership::MostAdvancedPeer(const Configuration& configuration, Time now) const {
  NodeId best = kNoNode;
  std::pair<bool, Slot> best_rank;
  for (const auto& [node, peer] : peers_) {
    if (node == self_ || !configuration.IsVoter(node) || !IsHeard(peer, now)) continue;
    const std::pair rank(peer.ready_at <= now, peer.chosen_index);
    if (best != kNoNode && rank <= best_rank) continue;
    best = node;
    best_rank = rank;
  }
  return best;
}

NodeId Leadership::HeirWithRoom(const Configuration& configuration, Slot dropped_index, Time now) const {
  const auto self = peers_.find(self_);
  if (self == peers_.end() || self->second.disk.room == Room::kForAll) return kNoNode;
  uint32_t with_room = 0;
  NodeId heir = kNoNode;
  for (const auto& [node, peer] : peers_) {
    if (peer.disk.room != Room::kForAll) continue;
    if (CheckHeir(node, configuration, dropped_index, now) != TransferResult::kBegun) continue;
    ++with_room;
    if (heir == kNoNode || peer.chosen_index > peers_.at(heir).chosen_index) heir = node;
  }
  return with_room >= configuration.q2 ? heir : kNoNode;
}

Time Leadership::NextDeadline() const { return std::min(heartbeat_at_, transfer_until_.value_or(kTimeNever)); }

}  // namespace decree::paxos
