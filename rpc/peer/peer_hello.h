#pragma once
// The greeting that opens a stream between nodes, in both directions. It says who the speaker is, and whom it believes
// it is speaking to, so that a wrong address, a node of another cluster, or a member's replaced disk is noticed before
// any message counts.

#include <cstdint>
#include <optional>
#include <string>

#include <grpcpp/support/status.h>

#include "decree/v1/peer.pb.h"
#include "paxos/base/status.h"
#include "paxos/core/protocol/membership.h"
#include "paxos/core/protocol/rejection.h"
#include "paxos/core/protocol/types.h"
#include "paxos/log/segment_log.h"

namespace decree::rpc {

inline constexpr char kExchangeMethod[] = "/decree.v1.Peer/Exchange";

// What is new comes with a feature level, and this number stays.
inline constexpr uint32_t kPeerProtocol = 5;

// What this node tells its peers about itself.
struct PeerIdentity {
  std::string cluster;
  paxos::Identity self;
  uint64_t founding = 0;  // digest of the founding configuration
  // HOST:PORT at which other nodes reach it since its start, whatever the configuration says by now.
  std::string address;
  // The feature level that it knows.
  uint32_t speaks = 1;
};

PeerIdentity MakePeerIdentity(const paxos::LogIdentity& log, paxos::Life life, std::string address, uint32_t speaks);

v1::PeerHello MakeHello(const PeerIdentity& own, paxos::NodeId to, v1::StreamKind kind);

// Whether the greeting comes from another node of this cluster. It may be one that the configuration does not name: a
// node that has joined, or one that has left, of which either this one or that one has not heard yet.
// kFailedPrecondition says what does not match, for the operators of both nodes; kPermissionDenied, that the caller
// is too old for its cluster, and has to end.
Status CheckHello(const v1::PeerHello& hello, const PeerIdentity& own, const paxos::Configuration& configuration);

// The status that tells the process with this node id and life to stop for good. Its details prove who sends it.
grpc::Status MakeRefusal(const PeerIdentity& own, paxos::NodeId to, paxos::Life life,
                         const paxos::Rejection& rejection);
// The rejection, if `status` is such a refusal of this process by the member `peer`, with the incarnation that the
// configuration has for it.
std::optional<paxos::Rejection> ReadRefusal(const grpc::Status& status, paxos::NodeId peer, const PeerIdentity& own,
                                            const paxos::Configuration& configuration);

}  // namespace decree::rpc
