#pragma once
// All streams between this node and the others, in both directions. They follow the cluster's membership.
//
// Not thread-safe.

#include <cstdint>

#include "paxos/node/node.h"
#include "rpc/peer/forward_links.h"
#include "rpc/peer/peer_service.h"
#include "rpc/peer/peer_transport.h"
#include "rpc/service/admin/node_problem.h"

namespace decree::rpc {

class PeerNetwork {
 public:
  // All references must outlive this object. `answers` holds the responses to forwarded writes.
  PeerNetwork(EventLoop& loop, const PeerIdentity& own, Budget& answers, const PeerLinkOptions& options,
              bool requires_certificate);

  paxos::Transport& transport() { return outgoing_; }
  Forwarder& forwarder() { return forwards_.forwarder(); }

  // Serves the peer port that has these methods, and connects to the other nodes. `node` must outlive all events.
  void Open(Methods& methods, paxos::Node& node, PeerService::OnForward on_forward);
  // Call them before and after each turn of the node.
  void BeforeTurn() { incoming_.Flush(); }
  void AfterTurn();
  // Closes the outgoing streams for good.
  void Close();

  // The number of other members that this node reaches.
  uint32_t connected() const { return outgoing_.connected(); }
  const PeerLink* ControlLink(paxos::NodeId node) const { return outgoing_.ControlLink(node); }
  void ReportProblems(NodeProblems& problems) const;

 private:
  void Follow();
  void Check();

  EventLoop& loop_;
  const PeerIdentity& own_;
  PeerService incoming_;
  PeerTransport outgoing_;
  ForwardLinks forwards_;
  paxos::Node* node_ = nullptr;  // null unless open
  paxos::Slot followed_at_;      // of the configuration that the streams follow
  Timer check_timer_;
};

}  // namespace decree::rpc
