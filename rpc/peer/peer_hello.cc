#include "rpc/peer/peer_hello.h"

#include <algorithm>
#include <utility>

#include "paxos/base/checksum.h"
#include "rpc/common/host_port.h"
#include "rpc/common/printable.h"

namespace decree::rpc {
namespace {

// So many members may have joined that are not known here yet. What is remembered of each caller is bounded by that.
constexpr uint64_t kUnheardOfMax = 1000;
constexpr uint64_t kFoundingSeed = 0x666f756e64696e67;  // "founding"

constexpr std::pair<paxos::Rejection::Reason, v1::PeerRefusal::Reason> kReasons[] = {
    {paxos::Rejection::Reason::kOldDirectory, v1::PeerRefusal::REASON_OLD_DIRECTORY},
    {paxos::Rejection::Reason::kRemoved, v1::PeerRefusal::REASON_REMOVED},
    {paxos::Rejection::Reason::kOutdatedVersion, v1::PeerRefusal::REASON_OUTDATED_VERSION}};

template <typename... Parts>
Status Mismatch(const Parts&... parts) {
  return absl::FailedPreconditionError(StrCat(parts...));
}

}  // namespace

PeerIdentity MakePeerIdentity(const paxos::LogIdentity& log, paxos::Life life, std::string address, uint32_t speaks) {
  return {.cluster = log.cluster,
          .self = {.node = log.node, .incarnation = log.incarnation, .life = life},
          .founding = Checksum(log.founding.Encode(), kFoundingSeed),
          .address = std::move(address),
          .speaks = speaks};
}

v1::PeerHello MakeHello(const PeerIdentity& own, paxos::NodeId to, v1::StreamKind kind) {
  v1::PeerHello hello;
  hello.set_protocol(kPeerProtocol);
  hello.set_cluster(own.cluster);
  hello.set_from(own.self.node.value());
  hello.set_to(to.value());
  hello.set_incarnation(own.self.incarnation.value());
  hello.set_life(own.self.life.value());
  hello.set_founding(own.founding);
  hello.set_kind(kind);
  hello.set_address(own.address);
  hello.set_speaks(own.speaks);
  return hello;
}

Status CheckHello(const v1::PeerHello& hello, const PeerIdentity& own, const paxos::Configuration& configuration) {
  const uint32_t self = own.self.node.value();
  if (hello.protocol() != kPeerProtocol) {
    return Mismatch("n", hello.from(), " speaks peer protocol ", hello.protocol(), ", n", self, " speaks ",
                    kPeerProtocol, "; run the same version of decreed on both");
  }
  if (hello.cluster() != own.cluster) {
    return Mismatch("n", hello.from(), " belongs to cluster \"", Printable(hello.cluster(), kNameBytesMax), "\", n",
                    self, " to \"", own.cluster,
                    "\"; if they should be one cluster, reformat the one with the wrong name, otherwise check the "
                    "members' peer addresses");
  }
  if (hello.to() != self) {
    return Mismatch("n", hello.from(), " meant to reach n", hello.to(), " and has reached n", self,
                    "; check the members' peer addresses");
  }
  if (hello.founding() != own.founding) {
    return Mismatch("n", hello.from(), " and n", self,
                    " were formatted with different members, addresses, quorums or leader lease, by different "
                    "versions, or restored from different backups or with another --revision-min; reformat the wrong "
                    "one with the others' options or, if it has lost its disk, run `decreed join --replace`");
  }
  const bool is_possible = hello.from() != 0 && hello.from() < configuration.NextId().value() + kUnheardOfMax;
  if (!is_possible || hello.from() == self) {
    return Mismatch("n", hello.from(), " is not a peer of n", self);
  }
  if (hello.kind() < v1::STREAM_KIND_CONTROL || hello.kind() > v1::STREAM_KIND_FORWARD) {
    return Mismatch("n", hello.from(), " opens a stream of kind ", static_cast<int>(hello.kind()), ", unknown to n",
                    self);
  }
  if (hello.incarnation() == 0 || hello.life() == 0) {
    return Mismatch("n", hello.from(), " sent a handshake without the ids of its data directory and process");
  }
  if (const std::string problem = AddressProblem(hello.address()); !hello.address().empty() && !problem.empty()) {
    return Mismatch("n", hello.from(), " sent a handshake without a usable peer address: ", problem);
  }
  const paxos::Member* const member = configuration.Find(paxos::NodeId(hello.from()));
  if (member != nullptr && !member->incarnation.IsZero() && member->incarnation.value() != hello.incarnation()) {
    return Mismatch(
        "n", hello.from(), " is not the n", hello.from(), " that n", self,
        " knows: it was reformatted, or two nodes run under one id. A reformatted node has lost its promises, and must "
        "not reuse its id: stop the wrong one, and add it as a new member with `decreed join --replace n",
        hello.from(), "`");
  }
  // Last, for it ends the caller, and another version helps only where all else is right. The first versions did not
  // say.
  if (std::max(hello.speaks(), 1U) < configuration.level.number) {
    return absl::PermissionDeniedError(StrCat("n", hello.from(),
                                              " runs an older version than its cluster needs; install version ",
                                              configuration.level.version, " there, or a later one"));
  }
  return OkStatus();
}

grpc::Status MakeRefusal(const PeerIdentity& own, paxos::NodeId to, paxos::Life life,
                         const paxos::Rejection& rejection) {
  v1::PeerRefusal refusal;
  *refusal.mutable_refuser() = MakeHello(own, to, v1::STREAM_KIND_CONTROL);
  refusal.set_refused_life(life.value());
  for (const auto& [reason, wire] : kReasons) {
    if (reason == rejection.reason) refusal.set_reason(wire);
  }
  return {grpc::StatusCode::PERMISSION_DENIED, rejection.text, refusal.SerializeAsString()};
}

std::optional<paxos::Rejection> ReadRefusal(const grpc::Status& status, paxos::NodeId peer, const PeerIdentity& own,
                                            const paxos::Configuration& configuration) {
  v1::PeerRefusal refusal;
  if (status.error_code() != grpc::StatusCode::PERMISSION_DENIED || !refusal.ParseFromString(status.error_details())) {
    return std::nullopt;
  }
  const v1::PeerHello& refuser = refusal.refuser();
  const paxos::Member* const member = configuration.Find(peer);
  const bool is_proven =
      member != nullptr && refuser.from() == peer.value() && refuser.incarnation() == member->incarnation.value() &&
      refusal.refused_life() == own.self.life.value() && CheckHello(refuser, own, configuration).ok();
  if (!is_proven) return std::nullopt;
  paxos::Rejection rejection{.text = Printable(status.error_message(), kTextBytesMax)};
  for (const auto& [reason, wire] : kReasons) {
    if (wire == refusal.reason()) rejection.reason = reason;
  }
  return rejection;
}

}  // namespace decree::rpc
