#include "tests/sim/sim_watcher.h"

#include <glog/logging.h>

namespace decree::sim {

void SimWatcher::Step() {
  if (is_stopped_) return;
  world_.queue.After(random_.Between(Milliseconds(20), Milliseconds(500)), [this] { Step(); });
  is_stalled_ = random_.Chance(0.25);
  if (current_ == nullptr || current_->session.expired() || random_.Chance(0.05)) return Reconnect();
  CallSession(random_.Chance(0.2) ? &rpc::WatchSession::RequestProgress : &rpc::WatchSession::Pump);
}

void SimWatcher::Stop() {
  is_stopped_ = true;
  CallSession(&rpc::WatchSession::Close);
  current_ = nullptr;
}

void SimWatcher::CallSession(void (rpc::WatchSession::*action)()) {
  if (current_ == nullptr) return;
  current_->node.Do([connection = current_, action](paxos::Node&) {
    if (const auto session = connection->session.lock()) (session.get()->*action)();
  });
}

void SimWatcher::Reconnect() {
  CallSession(&rpc::WatchSession::Close);
  current_ = &connections_.emplace_back(*this, *nodes_[random_.Below(nodes_.size())]);
  current_->node.Do([this, connection = current_, needs_quorum = random_.Chance(0.3)](paxos::Node&) {
    rpc::WatchService& watches = connection->node.service().coordination().watches;
    if (watches.FindObstacle(needs_quorum).has_value()) return;
    const std::shared_ptr<rpc::WatchSession> session =
        watches.Open("watcher", connection->node.service().IdentityOf(user_), needs_quorum, *connection);
    connection->session = session;
    const kv::WatchFilter filter{.range = kv::KeyRange().WithPrefix(prefix_), .with_previous = wants_previous_};
    if (!session->Add(0, {.filter = filter, .from = revision_ + 1, .with_progress = true}).has_value()) return;
    CHECK(!user_.empty()) << "watches: a valid one was rejected";
    session->Close();
  });
}

void SimWatcher::Connection::Deliver(const rpc::WatchUpdate& update) {
  if (watcher.current_ != this) return;
  SimService& service = node.service();
  const kv::Denial denial = service.access()
                                .RightsOf(service.IdentityOf(watcher.user_))
                                .CheckRange(kv::Right::kRead, kv::KeyRange().WithPrefix(watcher.prefix_));
  CHECK(denial == kv::Denial::kNone || update.events.empty()) << "rights: a watch outlived its right";
  if (update.denial != nullptr) {
    CHECK(denial != kv::Denial::kNone) << "rights: a watch was denied for no reason";
    watcher.world_.trace.Count("watch denied");
    watcher.current_ = nullptr;
    return session.lock()->Close();
  }
  if (update.oldest == 0) return watcher.Check(update);
  CHECK_GT(update.oldest, watcher.revision_ + 1) << "watches: cancelled although nothing is missing";
  CHECK_LE(update.oldest, node.view()->state().oldest + 1) << "watches: cancelled without a compaction";
  watcher.world_.trace.Count("watch compacted");
  watcher.revision_ = update.oldest - 1;
  watcher.current_ = nullptr;
  session.lock()->Close();
}

void SimWatcher::Check(const rpc::WatchUpdate& update) {
  CHECK_GE(update.revision, revision_) << "watches: progress goes back";
  CHECK_LE(update.revision, world_.oracle.model().revision()) << "watches: progress is ahead of the cluster";
  std::vector<v1::WatchEvent> expected = world_.oracle.model().EventsIn(prefix_, revision_ + 1, update.revision);
  CHECK_EQ(update.events.size(), expected.size())
      << "watches: events are lost or repeated after revision " << revision_;
  for (size_t i = 0; i < expected.size(); ++i) {
    const auto& [change, previous] = update.events[i];
    v1::WatchEvent event;
    event.set_deleted(change->record.deleted);
    *event.mutable_kv() = kv::ToKeyValue(change->key, change->record);
    if (previous != nullptr) *event.mutable_previous() = kv::ToKeyValue(previous->key, previous->record);
    if (!wants_previous_) expected[i].clear_previous();
    check::ExpectSame(event, expected[i], event);
  }
  if (!expected.empty()) world_.trace.Count("watch events checked");
  revision_ = update.revision;
}

}  // namespace decree::sim
