#include "rpc/server/node_monitor.h"

#include <algorithm>
#include <utility>

#include "rpc/transport/unary_call.h"

namespace decree::rpc {
namespace {

constexpr Duration kPublishEvery = Milliseconds(250);

uint64_t SlotsBetween(paxos::Slot behind, paxos::Slot ahead) { return ahead.value() - std::min(behind, ahead).value(); }

}  // namespace

NodeMonitor::NodeMonitor(const Parts& parts, Site::Options site, Fill fill)
    : parts_(parts),
      fill_(std::move(fill)),
      events_(parts.node.replica().configuration()),
      configured_at_(parts.node.replica().configured_at()),
      trends_(parts.loop.Now()),
      timer_(parts.loop.timers(), [this] { Publish(); }),
      site_(parts.clock, latest_, std::move(site)) {
  OfferUnary<v1::PeerReportRequest, v1::PeerReport>(
      parts.peer_methods, {.path = kReportMethod, .access = Access::kPublic}, nullptr, [this](const auto& call) {
        FillReport(*latest_.Get(), parts_.loop.Now(), call->response());
        call->Finish();
      });
}

HttpHandler NodeMonitor::handler() {
  return [this](const std::string& path, const HttpRespond& respond) { site_.Serve(path, respond); };
}

void NodeMonitor::AfterIteration(Duration working_time) {
  iterations_.Add(working_time);
  const paxos::Replica& replica = parts_.node.replica();
  const Time now = parts_.loop.woke_at();
  events_.OnLeader(replica.leader(), replica.ballot(), replica.leader_reason(), now);
  if (std::exchange(configured_at_, replica.configured_at()) != replica.configured_at())
    events_.OnMembers(replica.configuration(), now);
}

void NodeMonitor::ReportShutdown() {
  is_stopping_ = true;
  Publish();
}

void NodeMonitor::Publish() {
  const Time now = parts_.loop.Now();
  NodeSnapshot snapshot{.taken_at = now, .is_stopping = is_stopping_, .iterations = iterations_};
  FillFromNode(snapshot);
  fill_(snapshot);
  snapshot.leader_changes = events_.leader_changes();
  snapshot.events = events_.events();
  trends_.Observe(snapshot);
  snapshot.activity = trends_.activity();
  latest_.Set(std::move(snapshot));
  watchdog_.Feed(now);
  timer_.Set(now + kPublishEvery);
}

void NodeMonitor::FillFromNode(NodeSnapshot& snapshot) const {
  const paxos::Replica& replica = parts_.node.replica();
  snapshot.is_disk_full = replica.acceptor().disk().room != paxos::Room::kForAll;
  const paxos::Slot chosen = std::max(replica.chosen_index(), replica.learner().target());
  snapshot.lag_slots = SlotsBetween(replica.applied(), chosen);
  snapshot.is_stalled = replica.IsStalled(snapshot.taken_at);
  snapshot.log_syncs = parts_.node.counts().log_syncs;
  snapshot.applies = parts_.node.counts().applies;
  snapshot.snapshots_installed = parts_.node.counts().snapshots_installed;
  for (const paxos::Member& member : replica.configuration().members) {
    const PeerLink* const link = parts_.peers.ControlLink(member.id);
    if (link == nullptr) continue;
    snapshot.peers[member.id.value()] = {.is_connected = link->is_open(),
                                         .disconnects = link->breaks(),
                                         .lag_slots = SlotsBetween(replica.AppliedBy(member.id), chosen)};
  }
}

}  // namespace decree::rpc
