#include "rpc/peer/peer_network.h"

#include <utility>

namespace decree::rpc {
namespace {

constexpr Duration kCheckLinksEvery = Seconds(1);

}  // namespace

PeerNetwork::PeerNetwork(EventLoop& loop, const PeerIdentity& own, Budget& answers, const PeerLinkOptions& options,
                         bool requires_certificate)
    : loop_(loop),
      own_(own),
      incoming_(loop, own, answers, requires_certificate),
      outgoing_(loop, own, options),
      forwards_(loop, own, options),
      check_timer_(loop.timers(), [this] { Check(); }) {}

void PeerNetwork::Open(Methods& methods, paxos::Node& node, PeerService::OnForward on_forward) {
  node_ = &node;
  incoming_.Open(
      methods, node.replica(), [&node](const paxos::Envelope& envelope) { node.OnMessage(envelope); },
      std::move(on_forward), [this] { Follow(); });
  Check();
}

void PeerNetwork::AfterTurn() {
  if (node_ != nullptr && followed_at_ != node_->replica().configured_at()) Follow();
  incoming_.Flush();
  incoming_.ReadOn(loop_.Now() - loop_.woke_at());
}

void PeerNetwork::Follow() {
  if (node_ == nullptr) return;
  const paxos::Replica& replica = node_->replica();
  followed_at_ = replica.configured_at();
  const PeerPlaces places = FindPeers(replica.configuration(), own_.self.node, incoming_.Callers());
  outgoing_.Follow(places, replica);
  forwards_.Follow(places, replica);
}

void PeerNetwork::Check() {
  if (const auto rejection = outgoing_.Refusal()) node_->OnRefused(*rejection);
  Follow();
  check_timer_.Set(loop_.Now() + kCheckLinksEvery);
}

void PeerNetwork::Close() {
  node_ = nullptr;
  check_timer_.Cancel();
  outgoing_.Close();
  forwards_.Close();
}

void PeerNetwork::ReportProblems(NodeProblems& problems) const {
  for (const auto& [peer, text] : outgoing_.Problems()) {
    problems.push_back({v1::Problem::CODE_PEER_UNREACHABLE, text, peer.value()});
  }
  AddProblems(v1::Problem::CODE_PEER_REJECTED, incoming_.Problems(), problems);
}

}  // namespace decree::rpc
