#pragma once
// Sends the core's messages to the other nodes. Each of them has one stream for control messages and one for bulk, on
// separate connections, so that entries cannot delay a lease.
//
// A message for several peers is serialised once.

#include <optional>
#include <string>
#include <vector>

#include <grpcpp/support/slice.h>

#include "paxos/core/protocol/membership.h"
#include "paxos/core/replica.h"
#include "paxos/node/transport.h"
#include "rpc/loop/event_loop.h"
#include "rpc/peer/peer_link.h"
#include "rpc/peer/peer_links.h"
#include "rpc/peer/peer_places.h"

namespace decree::rpc {

class PeerTransport final : public paxos::Transport {
 public:
  // `own` must outlive the transport.
  PeerTransport(EventLoop& loop, const PeerIdentity& own, const PeerLinkOptions& options);

  // Keeps connections to these nodes (see PeerLinks).
  void Follow(const PeerPlaces& places, const paxos::Replica& replica);
  void Send(paxos::Envelope envelope) override;
  void Close();

  // The number of other members that both streams reach.
  uint32_t connected() const;
  // Null if there is no stream to this node.
  const PeerLink* ControlLink(paxos::NodeId node) const { return control_.Find(node); }
  // Why a member will never hear this process again; nothing if all may.
  std::optional<paxos::Rejection> Refusal() const;
  // The members that cannot be reached, and why.
  std::vector<std::pair<paxos::NodeId, std::string>> Problems() const;

 private:
  // The last Accept and its bytes; the next message is often the same one for another peer.
  struct Serialised {
    paxos::Envelope envelope;
    grpc::Slice element;
  };

  void SendInParts(paxos::Envelope envelope, PeerLink& link);
  void Hand(PeerLink& link, const grpc::Slice& element, const paxos::Envelope& envelope);
  grpc::Slice Serialise(const paxos::Envelope& envelope);

  const PeerLinkOptions options_;
  PeerLinks control_;
  PeerLinks bulk_;
  std::vector<paxos::NodeId> members_;  // the others
  std::optional<Serialised> last_accept_;
};

}  // namespace decree::rpc
