#include "rpc/service/lock/lock_service.h"

#include <algorithm>
#include <utility>

#include "paxos/base/planted_bug.h"
#include "rpc/common/lock_key.h"
#include "rpc/service/kv/answers.h"

namespace decree::rpc {
namespace {

constexpr size_t kLockWaitersMax = 10'000;
constexpr size_t kLockNameBytesMax = 4000;
// An unused queue stays until the next sweep, unless there are this many.
constexpr size_t kCachedLockQueuesMax = 1024;
constexpr Duration kSweepLockQueuesEvery = Seconds(5);
constexpr int kWithdrawalsMax = 30;
constexpr Duration kWithdrawAgainAfter = Milliseconds(500);

Failure LockLost() {
  return WithReason(
      NotExecuted(absl::StatusCode::kAborted, "the lease ended or the lock's key was deleted during the wait"),
      v1::ErrorDetail::REASON_LOCK_LOST);
}

RightsCheck NeedsQueueOf(const std::string& name) { return NeedsRead(kv::KeyRange().WithPrefix(name + "/")); }

template <typename Operation>
LockService::Cancel CancellerOf(const std::shared_ptr<Operation>& operation) {
  return [weak = std::weak_ptr(operation)] {
    if (const std::shared_ptr<Operation> alive = weak.lock()) alive->Cancel();
  };
}

}  // namespace

// One call of `Acquire`.
//
// A client may repeat the call at another node before this one notices that the client has gone. Every call therefore
// writes the key anew, and deletes it only while its own write is the latest. The write of an abandoned call may
// reach the log after that of its repetition, so it takes effect only if the key is unchanged since it was sent.
// Otherwise either call may be the abandoned one, so this one stands by, and writes again once the key is first or
// gone.
//
// The queue may replay the past. A waiter that is first there succeeds only after a linearizable read shows its key.
class LockService::Waiter final : public LockQueue::Listener, public std::enable_shared_from_this<Waiter> {
 public:
  Waiter(LockService& service, AnyCallPtr caller, v1::AcquireRequest request, OnAcquired on_acquired,
         OnFailure on_failure)
      : service_(service),
        caller_(std::move(caller)),
        request_(std::move(request)),
        key_(LockKeyOf(request_.name(), request_.lease())),
        on_acquired_(std::move(on_acquired)),
        on_failure_(std::move(on_failure)) {}

  void Start() {
    ++service_.waiters_;
    AwaitLeader();
  }

  void Cancel() {
    on_acquired_ = nullptr;
    on_failure_ = nullptr;
    OnChange();
  }

 private:
  // The requests that follow have short deadlines of their own.
  void AwaitLeader() {
    const auto self = shared_from_this();
    failure_ = service_.watches_.FindObstacle(/*needs_quorum=*/false);
    if (is_cancelled() || failure_.has_value()) return End();
    if (caller_->Identity().WaitsForLeader() && service_.kv_.leadership().LiveLeader() == paxos::kNoNode)
      return service_.RetryLater([self] { self->AwaitLeader(); });
    const AnyCallPtr check = MakeSubCall<v1::GetResponse>(caller_, v1::GetRequest(), nullptr,
                                                          [self](const Failure& failure) { self->Fail(failure); });
    service_.kv_.access().Require(check, NeedsQueueOf(request_.name()), [self] { self->Enqueue(); });
  }

  void Enqueue() {
    service_.Join(caller_, request_.name(), key_, shared_from_this(), queue_);
    if (failure_.has_value()) return End();
    WriteKey();
  }

  void WriteKey() {
    is_waiting_ = false;
    v1::TxnRequest txn;
    v1::Compare& is_unchanged = *txn.add_compares();
    is_unchanged.set_key(key_);
    is_unchanged.set_relation(v1::Compare::RELATION_LESS);
    is_unchanged.set_mod_revision(std::max(written_at_, service_.kv_.NewestRevision()) + 1);
    v1::PutRequest& put = *txn.add_then()->mutable_put();
    put.set_key(key_);
    put.set_value(request_.value());
    put.set_lease(request_.lease());
    txn.add_otherwise()->mutable_get()->set_key(key_);
    const auto on_response = [this](const v1::TxnResponse& response) {
      is_standing_by_ = !response.succeeded();
      written_at_ = is_standing_by_ ? response.results(0).get().kv().mod_revision() : response.header().revision();
      if (!is_standing_by_) std::string().swap(*request_.mutable_value());
      is_creator_ = !is_standing_by_ && response.results(0).put().version() == 1;
      is_waiting_ = true;
      OnChange();
    };
    service_.kv_.Serve(
        MakeSubCall<v1::TxnResponse>(caller_, std::move(txn), on_response,
                                     [self = shared_from_this()](const Failure& failure) { self->Fail(failure); }));
  }

  bool is_cancelled() const { return on_acquired_ == nullptr; }

  void OnChange() override {
    if (!is_waiting_) return;
    if (!failure_.has_value()) failure_ = service_.kv_.access().FindDenial(*caller_, NeedsQueueOf(request_.name()));
    if (failure_.has_value()) {
      // After UNAVAILABLE the client continues at another node, and keeps its place.
      const bool keeps_place = failure_->code == absl::StatusCode::kUnavailable && !is_cancelled();
      if (is_creator_ && !keeps_place) return Withdraw();
      failure_->detail.set_outcome(v1::ErrorDetail::OUTCOME_UNKNOWN);
      return End();
    }
    if (queue_->revision() < written_at_) return;
    const v1::KeyValue* const own = queue_->Find(key_);
    if (is_standing_by_) {
      if (is_cancelled()) return End();
      if (own == nullptr || own == queue_->Holder() || request_.no_wait()) WriteKey();
      return;
    }
    if (own == nullptr || own->create_revision() > written_at_) return Fail(LockLost());
    if (own == queue_->Holder() && !is_cancelled()) return Confirm(own->create_revision());
    if (own == queue_->Holder() && !is_creator_) return End();
    if (is_cancelled() || request_.no_wait()) Withdraw();
  }

  // No older key can appear, so the key is still first if it still exists.
  void Confirm(uint64_t token) {
    if (IsPlanted(PlantedBug::kLateLockGrant)) return End(token);
    is_waiting_ = false;
    v1::GetRequest get;
    get.set_key(key_);
    const auto on_read = [this, token](const v1::GetResponse& current) {
      confirmed_at_ = current.header().revision();
      if (current.kv().create_revision() != token || !service_.leases_.IsLive(request_.lease())) failure_ = LockLost();
      is_waiting_ = true;
      failure_.has_value() || is_cancelled() ? OnChange() : End(token);
    };
    const auto on_failure = [self = shared_from_this()](const Failure& failure) {
      self->is_waiting_ = true;
      self->OnAbort(failure);
    };
    service_.kv_.Serve(MakeSubCall<v1::GetResponse>(caller_, std::move(get), on_read, on_failure));
  }

  void OnCutOff() override {
    if (!is_waiting_) return;
    if (const std::optional<Failure> failure = service_.WhyLeave(*caller_)) OnAbort(*failure);
  }

  void OnAbort(const Failure& failure) override {
    failure_ = failure;
    OnChange();
  }

  void Withdraw() {
    is_waiting_ = false;
    v1::TxnRequest txn;
    v1::Compare& is_own = *txn.add_compares();
    is_own.set_key(key_);
    is_own.set_mod_revision(written_at_);
    if (!is_creator_) {
      // An earlier call may report success as soon as the key is first.
      v1::Compare& is_behind = *txn.add_compares();
      is_behind.set_key(queue_->Holder()->key());
      is_behind.set_create_revision(queue_->Holder()->create_revision());
    }
    txn.add_then()->mutable_delete_()->set_key(key_);
    SendWithdrawal(txn);
  }

  void SendWithdrawal(const v1::TxnRequest& txn) {
    const auto on_response = [this](const v1::TxnResponse& response) {
      if (response.succeeded() || is_creator_ || ++withdrawals_ >= kWithdrawalsMax) return End();
      // The holder has changed, so decide again.
      is_waiting_ = true;
      OnChange();
    };
    const auto on_failure = [self = shared_from_this(), txn](const Failure& failure) {
      if (++self->withdrawals_ >= kWithdrawalsMax) return self->Fail(failure);
      // The client does not wait for the further attempts.
      if (std::exchange(self->on_acquired_, nullptr) != nullptr) std::exchange(self->on_failure_, nullptr)(failure);
      self->service_.RetryLater([self, txn] { self->SendWithdrawal(txn); });
    };
    // The user may have lost its permission since it wrote the key.
    service_.kv_.Serve(MakeSubCall<v1::TxnResponse>(SystemCallerFor(*caller_), txn, on_response, on_failure));
  }

  void Fail(const Failure& failure) {
    failure_ = failure;
    End();
  }

  // `token` is 0 unless the lock was acquired.
  void End(uint64_t token = 0) {
    is_waiting_ = false;
    --service_.waiters_;
    service_.Leave(request_.name(), key_, *this);
    if (is_cancelled()) return;
    if (failure_.has_value()) return std::exchange(on_failure_, nullptr)(*failure_);
    v1::AcquireResponse response;
    service_.FillHeaderAt(std::max(queue_->revision(), confirmed_at_), *response.mutable_header());
    response.set_acquired(token != 0);
    response.set_key(key_);
    response.set_token(token);
    std::exchange(on_acquired_, nullptr)(response);
  }

  LockService& service_;
  const AnyCallPtr caller_;
  v1::AcquireRequest request_;
  const std::string key_;
  OnAcquired on_acquired_;
  OnFailure on_failure_;
  std::shared_ptr<LockQueue> queue_;
  std::optional<Failure> failure_;
  uint64_t written_at_ = 0;
  uint64_t confirmed_at_ = 0;
  int withdrawals_ = 0;
  bool is_creator_ = false;
  bool is_standing_by_ = false;
  bool is_waiting_ = false;  // The key is written, and no other request is in progress.
};

class LockService::Observer final : public LockQueue::Listener, public std::enable_shared_from_this<Observer> {
 public:
  Observer(LockService& service, std::string name, OnHolder on_holder, OnFailure on_failure)
      : service_(service),
        name_(std::move(name)),
        on_holder_(std::move(on_holder)),
        on_failure_(std::move(on_failure)) {}

  // A queue that is already loaded may lag, and a client that changes nodes must not go back in time.
  void Start(const AnyCallPtr& caller) {
    caller_ = caller;
    v1::GetRequest barrier;
    barrier.set_key(name_ + "/");
    const auto on_current = [this, caller](const v1::GetResponse&) {
      if (is_cancelled_) return;
      service_.Join(caller, name_, "", shared_from_this(), queue_);
      queue_->WhenCaughtUp([self = shared_from_this()] {
        self->is_current_ = true;
        self->OnChange();
      });
    };
    service_.kv_.Serve(
        MakeSubCall<v1::GetResponse>(caller, std::move(barrier), on_current,
                                     [self = shared_from_this()](const Failure& failure) { self->OnAbort(failure); }));
  }

  void Cancel() {
    is_cancelled_ = true;
    service_.Leave(name_, "", *this);
  }

 private:
  void OnChange() override {
    if (is_cancelled_ || !is_current_) return;
    if (const std::optional<Failure> denial = service_.kv_.access().FindDenial(*caller_, NeedsQueueOf(name_)))
      return OnAbort(*denial);
    v1::ObserveResponse response;
    service_.FillHeaderAt(queue_->revision(), *response.mutable_header());
    if (const v1::KeyValue* const holder = queue_->Holder()) *response.mutable_holder() = *holder;
    on_holder_(response);
  }

  void OnCutOff() override {
    if (const std::optional<Failure> failure = service_.WhyLeave(*caller_)) OnAbort(*failure);
  }

  void OnAbort(const Failure& failure) override {
    if (is_cancelled_) return;
    Cancel();
    on_failure_(failure);
  }

  LockService& service_;
  const std::string name_;
  AnyCallPtr caller_;
  const OnHolder on_holder_;
  const OnFailure on_failure_;
  std::shared_ptr<LockQueue> queue_;
  bool is_current_ = false;
  bool is_cancelled_ = false;
};

LockService::LockService(Scheduler& loop, KvService& kv, WatchService& watches, LeaseService& leases)
    : loop_(loop),
      kv_(kv),
      watches_(watches),
      leases_(leases),
      sweep_timer_(loop.timers(), [this] { Sweep(); }),
      retry_timer_(loop.timers(), [this] {
        for (const std::function<void()>& retry : std::exchange(retries_, {})) retry();
      }) {}

LockService::~LockService() {
  for (const auto& [name, queue] : queues_) queue->Close();
}

void LockService::RetryLater(std::function<void()> retry) {
  retries_.push_back(std::move(retry));
  if (!retry_timer_.is_set()) retry_timer_.Set(loop_.Now() + kWithdrawAgainAfter);
}

void LockService::AfterTurn() {
  if (queues_.empty() || kv_.leadership().MayHelpSoon()) return;
  // A listener that leaves may drop its queue.
  std::vector<std::shared_ptr<LockQueue>> all;
  for (const auto& [name, queue] : queues_) all.push_back(queue);
  for (const std::shared_ptr<LockQueue>& queue : all) queue->ReportCutOff();
}

std::optional<Failure> LockService::WhyLeave(const Requester& caller) const {
  return watches_.FindObstacle(/*needs_quorum=*/true,
                               caller.Identity().never_retries ? kStreamGrace : Duration::zero());
}

std::optional<Failure> LockService::FindObstacle(const Requester& caller, const std::string& name) const {
  if (name.size() > kLockNameBytesMax)
    return TooLarge(StrCat("the name has ", name.size(), " bytes; the limit is ", kLockNameBytesMax));
  if (waiters_ >= kLockWaitersMax || queues_.size() >= kLockWaitersMax) {
    return Overloaded(StrCat("this node is at its limit of ", kLockWaitersMax, " calls that wait for locks"));
  }
  return watches_.FindObstacle(/*needs_quorum=*/!caller.Identity().WaitsForLeader());
}

LockService::Cancel LockService::Acquire(const AnyCallPtr& caller, v1::AcquireRequest request, OnAcquired on_acquired,
                                         const OnFailure& on_failure) {
  std::optional<Failure> obstacle = FindObstacle(*caller, request.name());
  if (request.lease() == 0)
    obstacle = NotExecuted(absl::StatusCode::kInvalidArgument, "a lock needs a lease; grant one first");
  if (obstacle.has_value()) {
    on_failure(*obstacle);
    return [] {};
  }
  const auto waiter = std::make_shared<Waiter>(*this, caller, std::move(request), std::move(on_acquired), on_failure);
  waiter->Start();
  return CancellerOf(waiter);
}

LockService::Cancel LockService::Observe(const AnyCallPtr& caller, const std::string& name, OnHolder on_holder,
                                         const OnFailure& on_failure) {
  const auto observer = std::make_shared<Observer>(*this, name, std::move(on_holder), on_failure);
  const std::optional<Failure> obstacle = FindObstacle(*caller, name);
  obstacle.has_value() ? on_failure(*obstacle) : observer->Start(caller);
  return CancellerOf(observer);
}

void LockService::Join(const AnyCallPtr& caller, const std::string& name, const std::string& key,
                       LockQueue::ListenerPtr listener, std::shared_ptr<LockQueue>& queue) {
  std::shared_ptr<LockQueue>& known = queues_[name];
  const bool is_new = known == nullptr || known->is_closed();
  if (is_new) known = std::make_shared<LockQueue>(name + "/", queue_bytes_);
  queue = known;
  queue->Subscribe(key, std::move(listener));
  if (is_new) queue->Load(kv_, watches_, caller);
  if (!sweep_timer_.is_set()) sweep_timer_.Set(loop_.Now() + kSweepLockQueuesEvery);
}

void LockService::Leave(const std::string& name, const std::string& key, const LockQueue::Listener& listener) {
  const auto found = queues_.find(name);
  if (found == queues_.end()) return;
  LockQueue& queue = *found->second;
  queue.Unsubscribe(key, listener);
  if (queue.has_listeners() || queues_.size() <= kCachedLockQueuesMax) return;
  queue.Close();
  queues_.erase(found);
}

void LockService::FillHeaderAt(uint64_t revision, v1::ResponseHeader& header) const {
  kv_.FillOwnHeader(header);
  FillHeader(kv_.leadership().self(), {kv_.leadership().ClusterTag(), revision}, header.store_epoch(), header);
}

void LockService::Sweep() {
  for (const auto& [name, queue] : queues_) {
    if (!queue->has_listeners()) queue->Close();
  }
  std::erase_if(queues_, [](const auto& entry) { return entry.second->is_closed(); });
  if (!queues_.empty()) sweep_timer_.Set(loop_.Now() + kSweepLockQueuesEvery);
}

}  // namespace decree::rpc
