// The part of `ClientCore` that keeps reads from waiting for one slow node where any node can answer them: after a
// moment a copy goes to another, and the first answer counts. (Dean and Barroso, "The Tail at Scale", 2013.) A read
// that may take long anywhere is copied only if its node does not answer a probe either.

#include <algorithm>

#include "rpc/client/core/client_core.h"

namespace decree::rpc {

// One timer serves all reads, nearly all of which have ended by the time that they are due.
void ClientCore::ExpectHedge(const Operation& read, Time now) {
  if (options_.hedge_after == Duration::zero() || read.hedges.size() + 1 >= endpoints_.size()) return;
  hedges_due_.push_back({.at = now + options_.hedge_after, .id = read.id});
  if (hedges_due_.size() == 1) loop_.At(hedges_due_.front().at, [this] { OnHedgesDue(); });
}

void ClientCore::OnHedgesDue() {
  Work work;
  {
    const std::lock_guard lock(mutex_);
    const Time now = loop_.Now();
    for (; !hedges_due_.empty(); hedges_due_.pop_front()) {
      const HedgeDue due = hedges_due_.front();
      Operation* const read = Find(due.id);
      if (read == nullptr || read->aborted.has_value()) continue;
      if (due.at > now) {
        loop_.At(due.at, [this] { OnHedgesDue(); });
        break;
      }
      if (!read->may_take_long || IsAtSilentNode(*read, now, work)) {
        Hedge(*read, now, work);
      } else {
        ExpectHedge(*read, now);
      }
    }
  }
  Do(work);
}

bool ClientCore::IsAtSilentNode(const Operation& read, Time now, Work& work) {
  const size_t endpoint = read.hedged_at.empty() ? read.endpoint : read.hedged_at.back();
  Signs& signs = signs_[endpoint];
  if (signs.probed_at != kTimeNever) return now - signs.probed_at >= options_.hedge_after;
  if (signs.heard_at > now - options_.hedge_after) return false;
  signs.probed_at = now;
  Probe(endpoint, now, work);
  return false;
}

void ClientCore::Hedge(Operation& read, Time now, Work& work) {
  const std::optional<size_t> endpoint = ChooseForHedge(read, now);
  if (!endpoint.has_value() || now >= read.deadline || !HasRoomFor(read) || !hedge_budget_.TryTake(now)) return;
  Operation& hedge = Add(read.MakeHedge());
  hedge.hedge_of = read.id;
  hedge.endpoint = *endpoint;
  hedge.deadline = read.deadline;
  read.hedges.push_back(hedge.id);
  read.hedged_at.push_back(*endpoint);
  Send(hedge, now, work);
  ExpectHedge(read, now);
}

// The leader first, for it never lags; those that are avoided last.
std::optional<size_t> ClientCore::ChooseForHedge(const Operation& read, Time now) const {
  const auto rank = [&](size_t endpoint) {
    return endpoints_.IsLeftOut(endpoint, now) ? 2 : endpoints_.leader() == endpoint ? 0 : 1;
  };
  std::optional<size_t> best;
  for (size_t step = 1; step < endpoints_.size(); ++step) {
    const size_t endpoint = (read.endpoint + step) % endpoints_.size();
    if (std::ranges::count(read.hedged_at, endpoint) > 0) continue;
    if (!best.has_value() || rank(endpoint) < rank(*best)) best = endpoint;
  }
  return best;
}

void ClientCore::OnHedgeAnswered(Operation& hedge, Work& work) {
  Operation* const read = Find(hedge.hedge_of);
  if (read == nullptr || read->aborted.has_value()) return;
  read->HandOverTo(hedge);
  std::erase(read->hedges, hedge.id);
  // The reads that follow need not wait for a node that has said nothing at all meanwhile.
  if (read->state == Operation::State::kInFlight && signs_[read->endpoint].heard_at < read->sent_at) {
    endpoints_.OnOvertaken(read->endpoint, loop_.Now());
  }
  Abort(*read, CancelledError(), work);
}

// ---- Nodes that lag behind what the client has seen ----

void ClientCore::NoteBehind(const Operation& operation, const AttemptError& error, Time now) {
  if (error.detail.newest_revision() == 0) return;
  Operation* const read = Find(operation.hedge_of != 0 ? operation.hedge_of : operation.id);
  if (read == nullptr || !read->waits_briefly) return;
  read->was_too_stale = true;
  // The others are given as long as this one has had.
  if (!read->behind.has_value()) loop_.At(now + kCatchUpMax, [this, id = read->id] { OnCatchUpTimePassed(id); });
  if (!read->behind.has_value() || read->behind->detail.newest_revision() < error.detail.newest_revision()) {
    read->behind = error;
  }
}

void ClientCore::OnCatchUpTimePassed(uint64_t id) {
  Work work;
  {
    const std::lock_guard lock(mutex_);
    Operation* const read = Find(id);
    if (read != nullptr && !read->aborted.has_value()) Abort(*read, *read->behind, work);
  }
  Do(work);
}

}  // namespace decree::rpc
