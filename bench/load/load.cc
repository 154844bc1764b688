#include "bench/load/load.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace decree::bench {
namespace {

constexpr Duration kRest = Milliseconds(10);  // after an error: a dead target answers quickly
constexpr Duration kPreloadPatience = Seconds(30);
constexpr int kRedirectsMax = 10;  // of one request
constexpr size_t kInFlightMax = 100'000;
constexpr double kRateMax = 10'000'000;

}  // namespace

Status LoadOptions::Validate() const {
  if (in_flight < 1 || in_flight > kInFlightMax) {
    return absl::InvalidArgumentError(StrCat("in-flight is ", in_flight, "; it must be from 1 to ", kInFlightMax));
  }
  if (!(rate >= 0 && rate <= kRateMax)) {
    return absl::InvalidArgumentError(StrCat("rate is ", rate, "; it must be from 0 to ", kRateMax));
  }
  if (!(surge.rate >= 0 && surge.rate <= kRateMax)) {
    return absl::InvalidArgumentError(StrCat("surge is ", surge.rate, "; it must be from 0 to ", kRateMax));
  }
  if (surge.rate > 0 && rate == 0)
    return absl::InvalidArgumentError("--surge needs --rate, which applies before and after the surge");
  if (drops_excess && rate == 0) return absl::InvalidArgumentError("--drop-excess needs --rate");
  if (duration <= Duration::zero()) return absl::InvalidArgumentError("duration must be above 0");
  return OkStatus();
}

void Second::SetLatency(const Histogram& latency) {
  p50 = latency.Percentile(50);
  p99 = latency.Percentile(99);
  max = latency.max();
}

Histogram LoadResult::All() const {
  Histogram all;
  for (const Histogram& one : latency) all.Add(one);
  return all;
}

uint64_t LoadResult::error_count() const {
  uint64_t count = 0;
  for (const auto& [code, times] : errors) count += times;
  return count;
}

// ---- Slot ----

// One request in flight, of one kind; a modification is two, one after the other.
class Load::Slot final : public Waiter {
 public:
  explicit Slot(Load& load) : load_(load) {}

  void Start(Workload::Request request, Time due) {
    request_ = request;
    due_ = due;
    attempts_ = 0;
    Attempt();
  }

  void Attempt() {
    ++attempts_;
    redirects_ = 0;
    attempted_at_ = attempts_ == 1 ? due_ : load_.target_.Now();
    tries_again_ = false;
    SendFirst();
  }

  void OnReply(const Reply& reply) override {
    if (reply.is_redirected && redirects_ < kRedirectsMax) {
      ++redirects_;
      load_.NoteRedirect();
      return SendFirst();
    }
    if (request_.kind == Kind::kModify && sent_ == Kind::kGet && reply.status.ok()) {
      return Send(Kind::kSwap, reply.revision);
    }
    if (request_.kind == Kind::kModify && reply.status.ok() && !reply.swapped && load_.phase_ == Phase::kRun) {
      if (load_.is_measuring_) ++load_.result_.swaps_repeated;
      return SendFirst();
    }
    tries_again_ = !reply.status.ok() && attempts_ < load_.options_.attempts && load_.phase_ == Phase::kRun;
    load_.OnDone(*this, reply, load_.target_.Now());
  }

  const Workload::Request& request() const { return request_; }
  Time due() const { return due_; }
  Time attempted_at() const { return attempted_at_; }
  bool tries_again() const { return tries_again_; }

 private:
  void SendFirst() {
    switch (request_.kind) {
      case Kind::kInsert:
      case Kind::kPut:
        return Send(Kind::kPut, 0);
      case Kind::kModify:
        return Send(Kind::kGet, 0);
      case Kind::kSwap:
        return Send(Kind::kSwap, load_.RevisionOf(request_.key));
      default:
        return Send(request_.kind, 0);
    }
  }

  void Send(Kind kind, uint64_t expected_revision) {
    sent_ = kind;
    const bool has_value = kind == Kind::kPut || kind == Kind::kSwap || kind == Kind::kTxn;
    load_.target_.Start({.kind = kind,
                         .key = load_.workload_.KeyAt(kind == Kind::kCount ? 0 : request_.key),
                         .end = EndOf(kind),
                         .value = has_value ? load_.workload_.NextValue() : std::string_view(),
                         .expected_revision = expected_revision},
                        *this);
  }

  std::string EndOf(Kind kind) const {
    const Workload& workload = load_.workload_;
    if (kind == Kind::kRange) return workload.KeyAt(request_.key + request_.range_keys);
    if (kind == Kind::kTxn) return workload.KeyAt(request_.key + 1);
    return kind == Kind::kCount ? workload.KeyAt(workload.keys()) : std::string();
  }

  Load& load_;
  Workload::Request request_{};
  Kind sent_ = Kind::kGet;
  Time due_;
  Time attempted_at_;
  int attempts_ = 0;
  int redirects_ = 0;  // of this attempt
  bool tries_again_ = false;
};

// ---- Load ----

Load::Load(Target& target, Workload& workload, const LoadOptions& options, LoadObserver& observer)
    : target_(target), workload_(workload), options_(options), observer_(observer), random_(options.seed) {
  for (size_t i = 0; i < options_.in_flight; ++i) {
    slots_.push_back(std::make_unique<Slot>(*this));
    free_.push_back(slots_.back().get());
  }
}

Load::~Load() { AwaitIdle(); }

Status Load::Preload() {
  phase_ = Phase::kPreload;
  last_success_ = target_.Now();
  const uint64_t keys = workload_.keys_in_part();
  for (uint64_t told = 0; written_ < keys;) {
    const Time now = target_.Now();
    if (now - last_success_ > kPreloadPatience) {
      AwaitIdle();
      return absl::UnavailableError(StrCat("preload: ", written_, " of ", keys,
                                           " keys are written, with no progress for ", ToMilliseconds(kPreloadPatience),
                                           " ms: ", result_.first_error));
    }
    StartWhatIsDue(now);
    target_.Poll(NextEvent());
    if (written_ - told < keys / 100 && written_ < keys) continue;
    told = written_;
    observer_.OnPreloaded(written_, keys);
  }
  AwaitIdle();
  return OkStatus();
}

LoadResult Load::Run() {
  phase_ = Phase::kRun;
  const Time start = target_.Now();
  const Time measure_at = start + options_.warm_up;
  const Time end = measure_at + options_.duration;
  Time second_ends = start + Seconds(1);
  next_due_ = start;
  surge_at_ = measure_at + options_.surge.after;
  result_ = {};
  for (Time now = start; now < end; now = target_.Now()) {
    if (!is_measuring_ && now >= measure_at) {
      CloseSecond();
      second_ends = measure_at + Seconds(1);
      is_measuring_ = true;
      last_success_ = measure_at;
      observer_.OnMeasuringBegins();
    } else if (now >= second_ends) {
      CloseSecond();
      second_ends += Seconds(1);
    }
    StartWhatIsDue(now);
    target_.Poll(std::min({NextEvent(), second_ends, end, is_measuring_ ? end : measure_at}));
  }
  CloseSecond();
  observer_.OnMeasuringEnds();
  result_.longest_gap = std::max(result_.longest_gap, end - last_success_);
  result_.measured = options_.duration;
  is_measuring_ = false;
  AwaitIdle();
  return std::move(result_);
}

void Load::StartWhatIsDue(Time now) {
  while (!resting_.empty() && resting_.front().first <= now) {
    Slot& slot = *resting_.front().second;
    resting_.pop_front();
    slot.tries_again() ? slot.Attempt() : free_.push_back(&slot);
  }
  for (Time due; !free_.empty() && TakeDue(now, due);) {
    Slot& slot = *free_.back();
    free_.pop_back();
    if (phase_ == Phase::kRun) {
      slot.Start(workload_.Next(), due);
    } else if (!rewrite_.empty()) {
      slot.Start({Kind::kPut, rewrite_.back()}, due);
      rewrite_.pop_back();
    } else {
      slot.Start({Kind::kPut, workload_.KeyInPart(next_key_++)}, due);
    }
  }
  if (phase_ != Phase::kRun || options_.rate == 0 || !options_.drops_excess) return;
  static const Reply kDropped{.status = absl::CancelledError("dropped by --drop-excess, and never sent")};
  for (DrawDue(now); !due_.empty(); due_.pop_front()) Note(Kind::kGet, {}, kDropped, now);
}

void Load::DrawDue(Time now) {
  while (next_due_ <= now) {
    due_.push_back(next_due_);
    const double unit = (static_cast<double>(random_.Next() >> 11) + 1) * 0x1.0p-53;  // (0, 1]
    next_due_ += Duration(static_cast<int64_t>(-std::log(unit) / RateAt(next_due_) * 1e9));
  }
}

// Whether another request may start now, and when it should have.
bool Load::TakeDue(Time now, Time& due) {
  due = now;
  if (phase_ == Phase::kIdle) return false;
  if (phase_ == Phase::kPreload) return !rewrite_.empty() || next_key_ < workload_.keys_in_part();
  if (options_.rate == 0) return true;
  DrawDue(now);
  if (due_.empty()) return false;
  due = due_.front();
  due_.pop_front();
  return true;
}

double Load::RateAt(Time time) const {
  const LoadOptions::Surge& surge = options_.surge;
  return surge.rate > 0 && time >= surge_at_ && time < surge_at_ + surge.length ? surge.rate : options_.rate;
}

// Until when nothing happens of itself.
Time Load::NextEvent() const {
  Time next = target_.Now() + Seconds(1);
  if (!resting_.empty()) next = std::min(next, resting_.front().first);
  if (phase_ == Phase::kRun && options_.rate > 0 && !free_.empty()) next = std::min(next, next_due_);
  return next;
}

void Load::OnDone(Slot& slot, const Reply& reply, Time now) {
  const Kind kind = slot.request().kind;
  const uint64_t key = slot.request().key;
  const bool tells_of_key = kind != Kind::kAdd && kind != Kind::kRange && kind != Kind::kCount;
  if (workload_.Has(Kind::kSwap) && tells_of_key && reply.status.ok()) RevisionOf(key) = reply.revision;
  if (phase_ == Phase::kPreload) {
    if (reply.status.ok()) {
      ++written_;
    } else {
      rewrite_.push_back(key);
    }
  }
  if (is_measuring_ && absl::IsResourceExhausted(reply.status)) result_.refusals.Add(now - slot.attempted_at());
  if (slot.tries_again()) {
    ++second_.retries;
  } else {
    Note(kind, now - slot.due(), reply, now);
  }
  if (!reply.status.ok()) {
    resting_.emplace_back(now + kRest, &slot);
    return;
  }
  free_.push_back(&slot);
  if (phase_ == Phase::kRun && options_.rate == 0) StartWhatIsDue(now);
}

void Load::Note(Kind kind, Duration latency, const Reply& reply, Time now) {
  if (!reply.status.ok()) {
    ++second_.errors;
    if (result_.first_error.empty()) result_.first_error = reply.status.ToString();
    if (is_measuring_) ++result_.errors[absl::StatusCodeToString(reply.status.code())];
    return;
  }
  ++second_.done;
  second_latency_.Add(latency);
  if (is_measuring_) {
    result_.longest_gap = std::max(result_.longest_gap, now - last_success_);
    result_.latency[static_cast<size_t>(kind)].Add(latency);
    const bool is_read = IsRead(kind);
    if (is_read && !reply.found) ++result_.not_found;
    if ((kind == Kind::kSwap || kind == Kind::kModify || kind == Kind::kTxn) && !reply.swapped) ++result_.swaps_lost;
  }
  last_success_ = now;
}

void Load::CloseSecond() {
  Second second = std::exchange(second_, {});
  const Histogram latency = std::exchange(second_latency_, {});
  second.SetLatency(latency);
  if (is_measuring_) result_.seconds.push_back(second);
  observer_.OnSecond(second, latency);
}

void Load::AwaitIdle() {
  phase_ = Phase::kIdle;
  while (free_.size() + resting_.size() < slots_.size()) target_.Poll(target_.Now() + Seconds(1));
}

uint64_t& Load::RevisionOf(uint64_t key) {
  if (key >= revisions_.size()) revisions_.resize(std::max<uint64_t>(key + 1, workload_.keys()));
  return revisions_[key];
}

}  // namespace decree::bench
