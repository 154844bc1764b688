#include "rpc/service/kv/leadership.h"

#include <utility>

#include "absl/time/time.h"
#include "rpc/common/read_token.h"
#include "rpc/service/leader_hint.h"

namespace decree::rpc {
namespace {

using absl::StatusCode;
using paxos::NodeId;

}  // namespace

NodeId Leadership::LiveLeader() const {
  return replica().IsLeaderSilent(loop_.Now()) ? paxos::kNoNode : replica().leader();
}

bool Leadership::MayHelpSoon(Duration grace) const {
  return !replica().is_halted() && !replica().IsCutOff(loop_.Now() - grace);
}

bool Leadership::LacksUsableStore() const {
  return (replica().takes_part() && !MayServe()) || (!IsOwn() && replica().IsHeldBackByDisk());
}

uint64_t Leadership::ClusterId() const {
  if (cluster_id_ == 0) cluster_id_ = replica().meeting().ClusterId();
  return cluster_id_;
}

uint32_t Leadership::ClusterTag() const { return ReadToken::TagOf(ClusterId()); }

Failure Leadership::WithLeader(Failure failure) const {
  if (failure.detail.leader() == 0) AddLeader(replica(), failure);
  return failure;
}

Failure Leadership::NotLeading(const char* verdict) const {
  return WithReason(NotExecuted(StatusCode::kUnavailable, StrCat(Name(), " is not the leader"), verdict),
                    v1::ErrorDetail::REASON_NOT_LEADER);
}

std::string Leadership::WhyNoLeader() const {
  if (!MayServe()) return StrCat("no leader: ", replica().Obstacles().front());
  if (replica().IsCutOff(loop_.Now())) {
    return HearsNoQuorum(replica());
  }
  const NodeId leader = replica().leader();
  if (leader != paxos::kNoNode && IsJumpPending()) {
    return "the restored cluster has not advanced its revision yet; if this lasts, see `decree health` for a full disk";
  }
  if (leader == self()) return StrCat("no leader: ", Name(), " is transferring leadership; try another node");
  if (leader == paxos::kNoNode) {
    return StrCat("no leader: ", Name(), " has not heard from a leader yet; try again, or try another node");
  }
  return StrCat(Name(), " cannot reach the leader n", leader.value());
}

Failure Leadership::NoLeader(const char* verdict) const {
  Failure failure = AskAnother(WhyNoLeader(), verdict);
  failure.detail.set_no_leader(true);
  return failure;
}

Failure Leadership::NotConfirmed() const {
  const NodeId leader = replica().leader();
  if (leader == paxos::kNoNode || IsJumpPending()) {
    return NoLeader(StrCat(kNotServed, MayServe() ? kStaleWouldBe : "").c_str());
  }
  if (leader == self())
    return AskAnother(StrCat("no quorum confirmed in time that ", Name(), " is still the leader"), kNotServed);
  return AskAnother(StrCat(Name(), " did not catch up with the leader n", leader.value(),
                           " in time, because it is behind or cannot reach it"),
                    kNotServed);
}

Failure Leadership::TooStale(std::optional<Duration> staleness, Duration bound) const {
  const auto text = [](Duration duration) {
    return absl::FormatDuration(absl::Microseconds(ToMicrosecondsUp(duration)));
  };
  const std::string proven =
      staleness.has_value() ? StrCat("a staleness of ", text(*staleness), " at best") : "no bound on its staleness";
  Failure failure =
      NotExecuted(StatusCode::kUnavailable, StrCat(Name(), " can guarantee ", proven, ", but the read allows ",
                                                   text(bound), "; raise the bound, or read from the leader"));
  failure.detail.set_reason(v1::ErrorDetail::REASON_TOO_STALE);
  if (staleness.has_value()) failure.detail.set_staleness_us(ToMicrosecondsUp(*staleness));
  return failure;
}

Failure Leadership::Behind(uint64_t newest, uint64_t needed) const {
  Failure failure =
      AskAnother(StrCat(Name(), " is at revision ", newest, " and has not caught up with the read token's revision ",
                        needed, LiveLeader() == paxos::kNoNode ? "; " + WhyNoLeader() : ""),
                 kNotServed);
  failure.detail.set_newest_revision(newest);
  return failure;
}

Failure Leadership::LeaderTooOld() const {
  Failure failure = NotExecuted(StatusCode::kFailedPrecondition,
                                "the leader's version does not support quorum reads; upgrade all nodes", kNotServed);
  failure.detail.set_reason(v1::ErrorDetail::REASON_NOT_UPGRADED);
  return failure;
}

Failure Leadership::NoMember() const {
  return AskAnother(StrCat(Name(), " cannot serve requests: ", replica().Obstacles().front()));
}

Failure Leadership::NoUsableStore(const char* verdict) const {
  if (!MayServe()) return AskAnother(NoMember().text, verdict);
  return AskAnother(StrCat(Name(), " is behind and cannot catch up, because its disk is full; ask another node"),
                    verdict);
}

Failure Leadership::NotUpgraded(uint32_t needed) const {
  Failure failure = NotExecuted(
      StatusCode::kFailedPrecondition,
      StrCat("the request needs feature level ", needed, ", but ", Name(), " reports that the cluster has level ",
             Level(), ": upgrade all nodes, then run `decree upgrade finish`"),
      kNotCarriedOut);
  failure.detail.set_reason(v1::ErrorDetail::REASON_NOT_UPGRADED);
  return failure;
}

Failure Leadership::Alarm() const {
  const std::vector<std::string> alarms = replica().alarms().Texts();
  return NotExecuted(StatusCode::kFailedPrecondition,
                     StrCat("an alarm stops all writes", alarms.empty() ? "" : ": " + alarms.front()), kNotCarriedOut);
}

Failure Leadership::DiskFull(paxos::Room needed) const {
  const std::optional<paxos::FullDisk> full = replica().FindFullDisk(needed);
  // It may have come to have room since.
  if (!full.has_value()) return Overloaded("a disk was full a moment ago", kNotCarriedOut);
  const bool takes_deletes =
      needed == paxos::Room::kForAll && !replica().FindFullDisk(paxos::Room::kToFree).has_value();
  Failure failure = NotExecuted(
      StatusCode::kResourceExhausted,
      StrCat("the disk or the --store-quota of n", full->node.value(), " lacks ", full->disk.missing_bytes >> 20,
             " MiB of free space at ", full->disk.directory, " (`decree health` has the remedy)",
             takes_deletes ? "; deletes and reads still work" : "; reads still work"),
      kNotCarriedOut);
  failure.detail.set_reason(v1::ErrorDetail::REASON_DISK_FULL);
  return failure;
}

Failure Leadership::Stalled(const char* verdict) const {
  return AskAnother(node_.IsLogHanging() ? StrCat("the disk of ", Name(), " does not respond; use another node")
                                         : StrCat(Name(), " is several seconds behind the log; use another node"),
                    verdict);
}

Failure Leadership::RightsUnknown() const {
  return AskAnother(
      StrCat(Name(), " is catching up, and does not know the current users and roles yet; use another node"));
}

Failure Leadership::Closing() const {
  return AskAnother(
      StrCat(Name(), " is shutting down, and did not execute the requests that have no response; try another node"));
}

}  // namespace decree::rpc
