#include "rpc/service/watch/watch_service.h"

#include <algorithm>
#include <utility>

#include "paxos/base/planted_bug.h"

namespace decree::rpc {
namespace {

// A watch with long bounds counts several times, so that the limit also bounds memory.
size_t WeightOf(const kv::KeyRange& range) { return 1 + (range.first.size() + range.end.size()) / 512; }

}  // namespace

WatchService::WatchService(Scheduler& loop, paxos::Node& node, kv::StateMachine& machine, KvService& kv,
                           Executor& scans, const WatchLimits& limits)
    : loop_(loop),
      machine_(machine),
      kv_(kv),
      scans_(scans),
      limits_(limits),
      probe_(loop, node),
      quota_(limits.watches_max),
      progress_timer_(loop.timers(), [this] { OnProgressInterval(); }) {}

bool WatchService::HasUsableState() const { return !is_closed_ && kv_.leadership().FollowsLog(); }

std::optional<Failure> WatchService::FindObstacle(bool needs_quorum, Duration grace) const {
  const Leadership& leadership = kv_.leadership();
  if (HasUsableState() && (!needs_quorum || leadership.MayHelpSoon(grace))) return std::nullopt;
  if (is_closed_) return kv_.ShutdownError();
  if (leadership.LacksUsableStore()) return leadership.NoUsableStore("");
  if (!leadership.KnowsRights()) return leadership.RightsUnknown();
  return leadership.IsStalled() ? leadership.Stalled("") : leadership.NoLeader("");
}

std::shared_ptr<WatchSession> WatchService::Open(std::string client, CallerIdentity identity, bool needs_quorum,
                                                 WatchSink& sink) {
  const uint64_t number = ++last_number_;
  return sessions_[number] =
             std::make_shared<WatchSession>(*this, number, std::move(client), std::move(identity), needs_quorum, sink);
}

std::optional<Failure> WatchService::CheckQuota(const std::string& client) const {
  const auto share = shares_.find(client);
  if (quota_.HasRoomFor(share == shares_.end() ? SharedPool::Part() : share->second)) return std::nullopt;
  return WithReason(Overloaded(StrCat("this client has used up its share of the node's ", limits_.watches_max,
                                      " watches; cancel some, or raise --watches-max")),
                    v1::ErrorDetail::REASON_TOO_MANY_WATCHES);
}

void WatchService::Register(Watch& watch) {
  const kv::KeyRange& range = watch.spec.filter.range;
  watch.number = ++last_number_;
  index_.Add(range, watch.number, &watch);
  quota_.Take(shares_[watch.session->client_], WeightOf(range));
  ++count_;
  if (watch.spec.with_progress && !progress_timer_.is_set()) progress_timer_.Set(loop_.Now() + limits_.progress_every);
}

void WatchService::Unregister(const Watch& watch) {
  const kv::KeyRange& range = watch.spec.filter.range;
  index_.Remove(range, watch.number);
  const auto share = shares_.find(watch.session->client_);
  quota_.Return(share->second, WeightOf(range));
  if (share->second.held == 0) shares_.erase(share);
  --count_;
}

void WatchService::AfterTurn() {
  if (!sessions_.empty()) AbortSessions();
  if (sessions_.empty()) {
    due_.clear();
    return machine_.StopRecordingChanges();
  }
  Match();
  RecheckRights();
  for (const std::shared_ptr<WatchSession>& session : std::exchange(due_, {})) {
    session->is_due_ = false;
    session->Pump();
  }
  probe_.AskIfBehind();
}

void WatchService::RecheckRights() {
  const uint64_t revision = machine_.auth()->state().revision();
  if (std::exchange(auth_revision_, revision) == revision || !kv_.access().is_enabled()) return;
  for (const auto& [number, session] : sessions_) {
    for (auto& [id, watch] : session->watches_) session->Enqueue(watch, matched_ + 1, matched_);
  }
}

void WatchService::AbortSessions() {
  const std::optional<Failure> obstacle = FindObstacle(/*needs_quorum=*/true);
  if (!obstacle.has_value()) return;
  const bool affects_all = !HasUsableState();
  const bool is_in_grace = kv_.leadership().MayHelpSoon(kStreamGrace);
  std::vector<std::shared_ptr<WatchSession>> affected;
  for (const auto& [number, session] : sessions_) {
    const bool is_spared = is_in_grace && session->identity_.never_retries;
    if (affects_all || (session->needs_quorum_ && !is_spared)) affected.push_back(session);
  }
  for (const std::shared_ptr<WatchSession>& session : affected) {
    WatchSink* const sink = session->sink_;
    session->Close();
    if (sink != nullptr) sink->Abort(*obstacle);
  }
}

void WatchService::Match() {
  const kv::ChangeRing& ring = machine_.RecordChanges(limits_.ring_bytes);
  const kv::Revision from{.main = std::exchange(matched_, machine_.state().revision) + 1};
  if (from.main > matched_) return;
  if (!ring.Covers(from) && !IsPlanted(PlantedBug::kWatchSkipsGap)) {
    // After a snapshot or a burst, any watch may have missed something.
    for (const auto& [number, session] : sessions_) {
      for (auto& [id, watch] : session->watches_) {
        if (watch.next.main <= matched_) session->Enqueue(watch, from.main, matched_);
      }
    }
    return;
  }
  for (auto at = ring.From(from); at != ring.end(); ++at) {
    const kv::RecordedChange& change = **at;
    const uint64_t revision = change.revision().main;
    index_.VisitCandidates(change.key, [&](Watch* watch) {
      // A queued watch filters the change when it reads.
      if (!watch->queued.has_value() &&
          (revision < watch->next.main || !watch->spec.filter.Matches(change.key, change.record)))
        return;
      watch->session->Enqueue(*watch, revision, revision);
    });
  }
}

std::optional<kv::EventPage> WatchService::ReadFromMemory(const Watch& watch) {
  // Revisions before a restore belong to another history, so the client must list its keys again.
  const std::vector<kv::RevisionJump>& jumps = machine_.jumps().all();
  const uint64_t oldest = std::max(machine_.state().oldest, jumps.empty() ? 0 : jumps.back().to);
  if (watch.starts_in_past && watch.next.main < oldest) return kv::EventPage{.oldest = oldest};
  if (watch.starts_in_past && watch.next.main == machine_.state().oldest && watch.spec.filter.with_previous)
    return std::nullopt;
  return kv::ReadRecentEvents(machine_.RecordChanges(limits_.ring_bytes), watch.spec.filter, watch.next,
                              watch.last_match,
                              [this](kv::Revision revision) { return machine_.ChangeFromMemory(revision); });
}

void WatchService::OnProgressInterval() {
  for (const auto& [number, session] : sessions_) {
    for (auto& [id, watch] : session->watches_) {
      if (!watch.spec.with_progress || std::exchange(watch.was_active, false) || watch.spec.from > matched_ + 1)
        continue;
      watch.owes_progress = true;
      session->Enqueue(watch, matched_ + 1, matched_);
    }
  }
  if (count_ > 0) progress_timer_.Set(loop_.Now() + limits_.progress_every);
}

}  // namespace decree::rpc
