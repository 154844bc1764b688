#include "rpc/peer/forward_links.h"

#include <utility>

#include "rpc/peer/peer_frame.h"

namespace decree::rpc {

ForwardLinks::ForwardLinks(EventLoop& loop, const PeerIdentity& own, const PeerLinkOptions& options)
    : forwarder_(loop, *this),
      links_(loop, own, v1::STREAM_KIND_FORWARD, options, [this](paxos::NodeId node) { return Listen(node); }) {}

PeerLinkListener ForwardLinks::Listen(paxos::NodeId node) {
  return {.on_reply = [this, node](v1::PeerReply& reply) { forwarder_.OnAnswers(node, *reply.mutable_answers()); },
          .on_broken = [this, node] { forwarder_.OnBroken(node); }};
}

bool ForwardLinks::IsConnected(paxos::NodeId node) const {
  const PeerLink* const link = links_.Find(node);
  return link != nullptr && link->is_open();
}

bool ForwardLinks::Send(paxos::NodeId node, v1::ForwardedWrite write) {
  PeerLink* const link = links_.Find(node);
  return link != nullptr && link->Send(EncodeElement(std::move(write)));
}

}  // namespace decree::rpc
