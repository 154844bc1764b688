#include "rpc/limits/budget.h"

#include <algorithm>
#include <vector>

#include <glog/logging.h>

#include "paxos/base/rare_case.h"

namespace decree::rpc {
namespace {

// How often to look for holders to cancel while room is short.
constexpr Duration kLookEvery = Seconds(1);

}  // namespace

// ---- Pieces ----

void Budget::Piece::Resize(size_t bytes) {
  if (holder_ == nullptr) return;
  if (!std::exchange(is_excused_, false)) holder_->ages_.Remove(bytes_, since_);
  holder_->ages_.Grow(bytes, since_);
  if (bytes > bytes_) holder_->Hold(bytes - bytes_);
  if (bytes < bytes_) holder_->Leave(bytes_ - bytes);
  bytes_ = bytes;
}

void Budget::Piece::Excuse() {
  if (holder_ == nullptr || std::exchange(is_excused_, true)) return;
  holder_->ages_.Remove(bytes_, since_);
}

void Budget::Piece::Join(Piece other) {
  if (holder_ == nullptr) return std::swap(*this, other);
  CHECK(other.holder_ == holder_ || other.bytes_ == 0);
  CHECK(!is_excused_ && !other.is_excused_);
  if (other.holder_ == nullptr) return;
  const Since older = std::min(since_, other.since_);
  HeldAges& ages = holder_->ages_;
  ages.Remove(bytes_, since_);
  ages.Remove(other.bytes_, other.since_);
  since_ = older;
  bytes_ += std::exchange(other.bytes_, 0);
  ages.Grow(bytes_, since_);
}

// ---- Holders ----

Budget::Holder::Holder(Budget& budget, const std::string& client, std::function<std::string()> cancel)
    : budget_(budget),
      client_(budget.clients_.try_emplace(client).first),
      cancel_(std::move(cancel)),
      ages_(budget.limits_.patience / 4),
      position_(budget.holders_.insert(budget.holders_.end(), this)) {
  ++client_->second.holders;
}

Budget::Holder::~Holder() {
  CHECK_EQ(held_, 0u);
  for (const auto& waiting : waiting_) CHECK(waiting.empty());
  budget_.holders_.erase(position_);
  if (--client_->second.holders == 0) budget_.clients_.erase(client_);
}

Budget::Piece Budget::Holder::Charge(size_t bytes) {
  Hold(bytes);
  return Piece(*this, bytes, ages_.Add(bytes, budget_.loop_.RoughlyNow()));
}

void Budget::Holder::Await(Size size, Time until, std::function<void(bool)> then) {
  if (budget_.is_closed_ || is_closed_) return then(false);
  RARE_CASE("a message waits for room");
  std::list<Waiter>& waiting = WaitingFor(size);
  const auto waiter = waiting.emplace(waiting.end(), size, std::move(then));
  if (until != kTimeNever) {
    waiter->deadline.emplace(budget_.loop_.timers(), [this, waiter] { End(waiter, false); });
    waiter->deadline->Set(until);
  }
  if (waiting.size() == 1) {
    Client& client = client_->second;
    if (client.WaitingFor(size).empty()) client.PositionFor(size) = budget_.QueueFor(size).Join(client);
    PositionFor(size) = client.WaitingFor(size).Join(*this);
  }
  budget_.ServeSoon();
}

void Budget::Holder::Close() {
  is_closed_ = true;
  for (auto& waiting : waiting_) {
    while (!waiting.empty()) End(waiting.begin(), false);
  }
}

void Budget::Holder::End(std::list<Waiter>::iterator waiter, bool has_room) {
  if (waiter->deadline.has_value()) waiter->deadline->Cancel();
  const std::function<void(bool)> then = std::exchange(waiter->then, nullptr);
  std::list<Waiter>& waiting = WaitingFor(waiter->size);
  budget_.ended_.splice(budget_.ended_.end(), waiting, waiter);
  if (waiting.empty()) {
    Client& client = client_->second;
    const Size size = waiter->size;
    client.WaitingFor(size).Leave(PositionFor(size));
    if (client.WaitingFor(size).empty()) budget_.QueueFor(size).Leave(client.PositionFor(size));
  }
  budget_.ServeSoon();
  then(has_room);
}

void Budget::Holder::Hold(size_t bytes) {
  held_ += bytes;
  budget_.room_.Take(client_->second.room, bytes);
  if (SizeOf(bytes) == Size::kLarge) budget_.NoteBuilt(bytes);
}

void Budget::Holder::Leave(size_t bytes) {
  CHECK_LE(bytes, held_);
  held_ -= bytes;
  budget_.room_.Return(client_->second.room, bytes);
  for (const auto& queue : budget_.queues_) {
    if (!queue.empty()) budget_.ServeSoon();
  }
}

// ---- The room ----

Budget::Budget(Scheduler& loop, const Limits& limits)
    : loop_(loop),
      limits_(limits),
      room_(limits.bytes_max),
      serve_timer_(loop.timers(), [this] { Serve(); }),
      look_timer_(loop.timers(), [this] { CancelTheIdle(); }) {}

Budget::~Budget() { CHECK(holders_.empty()) << "a holder is there without its room"; }

void Budget::Close() {
  is_closed_ = true;
  for (const Size size : {Size::kSmall, Size::kLarge}) {
    while (!QueueFor(size).empty()) QueueFor(size).Next().WaitingFor(size).Next().Close();
  }
}

void Budget::ServeSoon() {
  if (!serve_timer_.is_set()) serve_timer_.Set(loop_.Now());
}

bool Budget::IsTurnOver(Size size) const {
  if (limits_.turn_time == Duration::max()) return false;
  if (size == Size::kSmall) return loop_.HasWorkedLong();
  if (turn_ != loop_.iteration() || built_ == 0) return false;
  return built_ >= limits_.turn_bytes || loop_.Now() - loop_.RoughlyNow() >= limits_.turn_time;
}

void Budget::NoteBuilt(size_t bytes) {
  if (turn_ != loop_.iteration()) built_ = 0;
  turn_ = loop_.iteration();
  built_ += bytes;
}

void Budget::Serve() {
  ended_.clear();
  held_by_waiting_ = SIZE_MAX;
  loop_.BeginWork();  // Or else those who have just come would take all of the time.
  const bool is_short_of_little = ServeQueue(Size::kSmall);
  const bool is_short_of_much = ServeQueue(Size::kLarge);
  if (!is_short_of_little && !is_short_of_much) return look_timer_.Cancel();
  if (!look_timer_.is_set()) look_timer_.Set(loop_.Now() + kLookEvery);
}

bool Budget::ServeQueue(Size size) {
  FairQueue<Client>& queue = QueueFor(size);
  bool is_short = false;
  // A client that is passed over need not be looked at again: serving others only takes room.
  for (FairPosition skipped; Client* const client = queue.After(skipped);) {
    if (IsTurnOver(size)) {
      serve_timer_.Set(loop_.Now() + Duration(1));  // In the next turn of the loop.
      break;
    }
    Holder* const holder = NextOf(*client, size, is_short);
    if (holder == nullptr) {
      skipped = client->PositionFor(size);
      continue;
    }
    // `End` removes those that have no more waiters.
    client->PositionFor(size) = queue.Charge(client->PositionFor(size));
    holder->PositionFor(size) = client->WaitingFor(size).Charge(holder->PositionFor(size));
    holder->End(holder->WaitingFor(size).begin(), true);
  }
  return is_short;
}

Budget::Holder* Budget::NextOf(Client& client, Size size, bool& is_short) {
  for (FairPosition skipped; Holder* const holder = client.WaitingFor(size).After(skipped);) {
    skipped = holder->PositionFor(size);
    if (!holder->HasShare()) continue;
    if (holder->Fits(size)) return holder;
    is_short = true;
    held_by_waiting_ = std::min(held_by_waiting_, client.room.held);
  }
  return nullptr;
}

void Budget::CancelTheIdle() {
  const Time now = loop_.Now();
  std::vector<std::pair<size_t, Holder*>> idle;  // with the size of their old pieces
  for (Holder* const holder : holders_) {
    // A holder that was just cancelled is given time to let go.
    if (!holder->IsInTheWay() || now - holder->cancelled_ < limits_.patience) continue;
    if (const size_t old = holder->ages_.old(now); old > 0) idle.emplace_back(old, holder);
  }
  std::sort(idle.begin(), idle.end(), std::greater<>());
  size_t cancelled = 0;
  for (const auto& [old, holder] : idle) {
    if (cancelled >= limits_.bytes_max / 4) break;
    RARE_CASE("who gave no room back was cancelled");
    cancelled += holder->held_;
    holder->cancelled_ = now;
    const std::string who = holder->cancel_();
    LOG_EVERY_T(WARNING, 1) << who << " has " << limits_.fault << ", " << old << " bytes, for "
                            << std::chrono::duration_cast<std::chrono::seconds>(limits_.patience).count()
                            << " s while other clients waited for buffer space, and is disconnected";
  }
  ServeSoon();
}

}  // namespace decree::rpc
