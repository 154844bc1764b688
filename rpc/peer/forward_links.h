#pragma once
// Connects a `Forwarder` to the other nodes, with one gRPC stream to each.

#include "rpc/peer/peer_links.h"
#include "rpc/service/forwarder.h"

namespace decree::rpc {

class ForwardLinks final : private ForwardTransport {
 public:
  // `loop` and `own` must outlive this object.
  ForwardLinks(EventLoop& loop, const PeerIdentity& own, const PeerLinkOptions& options);

  Forwarder& forwarder() { return forwarder_; }
  // See PeerLinks.
  void Follow(const PeerPlaces& places, const paxos::Replica& replica) { links_.Follow(places, replica); }
  void Close() { links_.Close(); }

 private:
  bool IsConnected(paxos::NodeId node) const override;
  bool Send(paxos::NodeId node, v1::ForwardedWrite write) override;
  PeerLinkListener Listen(paxos::NodeId node);

  Forwarder forwarder_;
  PeerLinks links_;
};

}  // namespace decree::rpc
