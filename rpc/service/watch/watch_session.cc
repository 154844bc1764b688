#include "rpc/service/watch/watch_session.h"

#include <algorithm>
#include <utility>

#include "paxos/base/planted_bug.h"
#include "paxos/base/rare_case.h"
#include "rpc/service/watch/watch_service.h"

namespace decree::rpc {

std::optional<Failure> WatchSession::Add(int64_t id, WatchSpec spec) {
  CHECK(sink_ != nullptr);
  CHECK(!Has(id));
  if (std::optional<Failure> denial = FindDenial(spec)) return denial;
  if (std::optional<Failure> failure = service_.CheckQuota(client_)) return failure;
  service_.Match();
  Watch& watch = watches_[id];
  watch = {.session = this, .id = id, .spec = std::move(spec)};
  watch.next = {.main = watch.spec.from};
  service_.Register(watch);
  watch.starts_in_past = watch.spec.from <= service_.matched_;
  if (watch.starts_in_past) Enqueue(watch, watch.spec.from, service_.matched_);
  if (progress_from_.has_value()) progress_from_ = std::max(*progress_from_, watch.spec.from - 1);
  return std::nullopt;
}

std::optional<Failure> WatchSession::FindDenial(const WatchSpec& spec) const {
  return service_.kv_.access().FindDenial(identity_, NeedsRead(spec.filter.range));
}

void WatchSession::Remove(int64_t id) {
  const auto found = watches_.find(id);
  if (found == watches_.end()) return;
  if (found->second.queued.has_value()) queue_.erase(*found->second.queued);
  service_.Unregister(found->second);
  watches_.erase(found);
}

void WatchSession::Close() {
  if (std::exchange(sink_, nullptr) == nullptr) return;
  const std::shared_ptr<WatchSession> self = shared_from_this();
  while (!watches_.empty()) Remove(watches_.begin()->first);
  service_.history_queue_.Withdraw(client_, history_ticket_);
  service_.sessions_.erase(number_);
}

void WatchSession::RequestProgress() {
  if (watches_.empty()) return;
  // A client resumes after the reported revision, which must therefore not lie before the start of any watch.
  progress_from_ = service_.kv_.NewestRevision();
  for (const auto& [id, watch] : watches_) progress_from_ = std::max(*progress_from_, watch.spec.from - 1);
  PumpSoon();
}

void WatchSession::Enqueue(Watch& watch, uint64_t first, uint64_t last) {
  watch.last_match = last;
  if (watch.queued.has_value()) return;
  watch.next = std::max(watch.next, {.main = first});
  watch.queued = queue_.insert(queue_.end(), &watch);
  PumpSoon();
}

void WatchSession::PumpSoon() {
  if (!std::exchange(is_due_, true)) service_.due_.push_back(shared_from_this());
}

void WatchSession::Pump() {
  if (sink_ == nullptr || is_pumping_ || !service_.HasUsableState()) return;
  const std::shared_ptr<WatchSession> self = shared_from_this();
  is_pumping_ = true;
  service_.Match();
  while (!queue_.empty() && !is_reading_ && sink_->IsReady()) {
    Watch& watch = *queue_.front();
    const std::optional<kv::EventPage> page = service_.ReadFromMemory(watch);
    page.has_value() ? OnPage(watch, *page) : ReadHistory();
  }
  if (progress_from_.has_value() && sink_ != nullptr && sink_->IsReady()) SendProgressIfDue();
  is_pumping_ = false;
}

void WatchSession::ReadHistory() {
  RARE_CASE("a watch read the store's history");
  is_reading_ = true;
  history_ticket_ = service_.history_queue_.Enter(client_, 1, [self = shared_from_this()] {
    self->is_reading_ = self->BeginReading();
    return self->is_reading_;
  });
}

bool WatchSession::BeginReading() {
  if (queue_.empty() || !service_.HasUsableState() || !sink_->IsReady()) return false;
  const Watch& watch = *queue_.front();
  const auto page = std::make_shared<kv::EventPage>();
  service_.scans_.Run([page, view = service_.machine_.view(), filter = watch.spec.filter,
                       from = watch.next] { *page = kv::ReadStoredEvents(*view, filter, from); },
                      [this, self = shared_from_this(), page, number = watch.number] {
                        if (!queue_.empty() && queue_.front()->number == number) OnPage(*queue_.front(), *page);
                        is_reading_ = false;
                        service_.history_queue_.OnEnded(1);
                        Pump();
                      });
  return true;
}

void WatchSession::OnPage(Watch& watch, const kv::EventPage& page) {
  const uint64_t auth_revision = service_.machine_.auth()->state().revision();
  if (std::exchange(watch.auth_revision, auth_revision) != auth_revision && !IsPlanted(PlantedBug::kWatchKeepsRights)) {
    if (const std::optional<Failure> denial = FindDenial(watch.spec)) {
      const int64_t id = watch.id;
      Remove(id);
      return sink_->Deliver({.id = id, .denial = &*denial});
    }
  }
  WatchUpdate update{.id = watch.id, .events = page.events, .is_fragment = page.is_fragment(), .oldest = page.oldest};
  if (page.oldest != 0) {
    Remove(watch.id);
    return sink_->Deliver(update);
  }
  watch.next = page.next;
  watch.starts_in_past = false;
  update.revision = page.next.main - 1;
  if (page.next.main > watch.last_match) {
    queue_.erase(*std::exchange(watch.queued, std::nullopt));
    update.revision = service_.matched_;
  } else if (!page.is_fragment()) {
    queue_.splice(queue_.end(), queue_, *watch.queued);
  }
  watch.was_active = watch.was_active || !page.events.empty();
  if (std::exchange(watch.owes_progress, false) || !page.events.empty()) sink_->Deliver(update);
  // Under steady writes, new events would always arrive before the sink is ready again.
  SendProgressIfDue();
}

void WatchSession::SendProgressIfDue() {
  if (!progress_from_.has_value() || sink_ == nullptr || !queue_.empty()) return;
  if (service_.matched_ < *progress_from_) return PumpSoon();
  progress_from_.reset();
  sink_->Deliver({.revision = service_.matched_});
}

}  // namespace decree::rpc
