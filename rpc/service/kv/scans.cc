#include "rpc/service/kv/scans.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "kv/range_query.h"
#include "kv/transaction_query.h"
#include "rpc/common/range_pages.h"
#include "rpc/common/read_modes.h"
#include "rpc/limits/caller_address.h"
#include "rpc/service/kv/answers.h"

namespace decree::rpc {
namespace {

// A view keeps what compactions have removed on the disk. After so long a scan goes on with a new one, if that still
// has its revision.
constexpr Duration kViewTimeMax = Seconds(300);

template <typename Request, typename Response>
std::optional<Failure> ReadPage(const kv::View& view, Call<Request, Response>& call) {
  const Status status = kv::ReadPage(view, call.request(), call.response());
  if (status.ok()) return std::nullopt;
  Failure failure = RejectionOf(status);
  if (absl::IsFailedPrecondition(status)) failure.detail.set_reason(v1::ErrorDetail::REASON_OVER_BUDGET);
  return failure;
}

}  // namespace

// One call, over all its pages. Whatever it waits for holds a reference to it.
template <typename Request, typename Response>
class Scans::Scan : public std::enable_shared_from_this<Scan<Request, Response>> {
 public:
  Scan(Scans& scans, CallPtr<Request, Response> call, const Assurance& assurance)
      : call_(std::move(call)),
        scans_(scans),
        assurance_(assurance),
        view_timer_(scans.loop_.timers(), [this] { view_.reset(); }) {
    if (AskedRevision() != 0) assurance_.staleness.reset();
  }
  virtual ~Scan() = default;

  // It holds no room while it stands in line.
  void AwaitTurn() {
    scans_.line_.Enter(ClientOf(call_->caller()), Weight(),
                       [self = this->shared_from_this()] { return self->OnTurn(); });
  }

 protected:
  // Fills in the response, but for its header. It runs beside the loop.
  virtual std::optional<Failure> Read(const kv::View& view) = 0;
  virtual kv::Denial CheckRights(const kv::Rights& rights) const = 0;
  virtual void OnPage() { call_->Finish(); }
  // Of the next page.
  virtual size_t Weight() const { return kPageWeight; }

  const CallPtr<Request, Response> call_;

 private:
  // False if it makes no use of its turn.
  bool OnTurn() {
    if (call_->taker().HasRoom(Budget::Size::kLarge)) return BeginPage(/*has_turn=*/true);
    // The line goes on without it. There is not much room, so few pages come back at once.
    call_->taker().Await(Budget::Size::kLarge, call_->answer_by(), [self = this->shared_from_this()](bool has_room) {
      if (!has_room) return self->call_->Fail(NoRoomForRead());
      self->BeginPage(/*has_turn=*/false);
    });
    return false;
  }

  // False if the call has failed instead.
  bool BeginPage(bool has_turn) {
    if (const std::optional<Failure> failure = FindObstacle()) {
      call_->Fail(*failure);
      return false;
    }
    if (view_ == nullptr) {
      view_ = scans_.machine_.view();
      view_timer_.Set(scans_.loop_.RoughlyNow() + kViewTimeMax);
    }
    const size_t weight = Weight();
    Budget::Piece room = call_->taker().Charge(kv::kBudgetBytes / kPageWeight * weight);
    room.Excuse();  // The client can take nothing before it is read.
    call_->Hold(std::move(room));
    const kv::State& state = view_->state();
    const Leadership& leadership = scans_.leadership_;
    FillHeader(leadership.self(), {leadership.ClusterTag(), state.revision}, state.epoch,
               *call_->response().mutable_header());
    assurance_.Tell(call_->response());
    const auto done = [self = this->shared_from_this(), has_turn, weight] {
      self->failure_.has_value() ? self->call_->Fail(*self->failure_) : self->OnPage();
      if (has_turn) self->scans_.line_.OnEnded(weight);
    };
    scans_.AddToBatch(weight, {.read = [this, view = view_] { failure_ = Read(*view); }, .done = done});
    return true;
  }

  std::optional<Failure> FindObstacle() const {
    if (call_->IsGone() || scans_.loop_.RoughlyNow() >= call_->answer_by()) {
      return NotExecuted(
          absl::StatusCode::kDeadlineExceeded,
          "the deadline passed while the range was queued or being read; narrow it, or raise the timeout", kNotServed);
    }
    // Meanwhile the state may have been given up, or found to be wrong.
    if (!scans_.leadership_.MayServe()) return scans_.leadership_.NoMember();
    const auto check = [this](const kv::Rights& rights) { return CheckRights(rights); };
    if (std::optional<Failure> denial = scans_.access_.FindDenial(*call_, check)) return denial;
    const uint64_t newest = scans_.machine_.state().revision;
    if (AskedRevision() > newest && IsLocal(assurance_.mode)) {
      return NotExecuted(absl::StatusCode::kUnavailable,
                         StrCat("revision ", AskedRevision(), " has not reached this node, whose newest is ", newest,
                                "; try the leader"));
    }
    return std::nullopt;
  }

  // 0 means the newest.
  uint64_t AskedRevision() const {
    if constexpr (requires { call_->request().revision(); }) return call_->request().revision();
    return 0;
  }

  Scans& scans_;
  Assurance assurance_;
  std::shared_ptr<const kv::View> view_;
  Timer view_timer_;
  std::optional<Failure> failure_;  // of the last page
};

// The call's request is that for the next page.
class Scans::RangeScan final : public Scan<v1::RangeRequest, v1::RangeResponse> {
 public:
  RangeScan(Scans& scans, RangeCall call, const Assurance& assurance, SendPart send_part)
      : Scan(scans, std::move(call), assurance), send_part_(std::move(send_part)) {
    // The whole range is sorted again for each page, so a single request must not ask for thousands of them.
    constexpr uint32_t kSortedPageBytesMin = 64 << 10;
    v1::RangeRequest& request = call_->request();
    if (send_part_ != nullptr && request.sort() != v1::RangeRequest::SORT_KEY && request.page_bytes() != 0) {
      request.set_page_bytes(std::max(request.page_bytes(), kSortedPageBytesMin));
    }
  }

 private:
  size_t Weight() const override { return may_be_short_ ? 1 : kPageWeight; }
  kv::Denial CheckRights(const kv::Rights& rights) const override { return CheckRead(rights, call_->request()); }

  std::optional<Failure> Read(const kv::View& view) override {
    if (!may_be_short_) return ReadPage(view, *call_);
    is_unread_ = !kv::ReadShortPage(view, call_->request(), call_->response());
    return std::nullopt;
  }

  void OnPage() override {
    if (std::exchange(is_unread_, false)) {
      may_be_short_ = false;
      return ReadAnother();
    }
    if (call_->request().count_only()) return OnCounted();
    if (send_part_ == nullptr || !ContinueWithinLimit(call_->response(), call_->request())) return call_->Finish();
    send_part_([self = shared_from_this()] { self->AwaitTurn(); });
  }

  void OnCounted() {
    v1::RangeResponse& part = call_->response();
    counted_ += part.count();
    if (!ContinueWithinLimit(part, call_->request())) {
      part.set_count(counted_);
      return call_->Finish();
    }
    ReadAnother();
  }

  // Nothing of the last page is sent.
  void ReadAnother() {
    call_->response() = {};
    call_->Hold({});
    AwaitTurn();
  }

  const SendPart send_part_;
  uint64_t counted_ = 0;
  bool may_be_short_ = true;
  bool is_unread_ = false;  // The last page was tried as a short one, and is none.
};

class Scans::HistoryScan final : public Scan<v1::HistoryRequest, v1::HistoryResponse> {
 public:
  using Scan::Scan;

 private:
  kv::Denial CheckRights(const kv::Rights& rights) const override { return CheckRead(rights, call_->request()); }
  std::optional<Failure> Read(const kv::View& view) override { return ReadPage(view, *call_); }
};

class Scans::TxnScan final : public Scan<v1::TxnRequest, v1::TxnResponse> {
 public:
  TxnScan(Scans& scans, TxnCall call, const Assurance& assurance, v1::Command command)
      : Scan(scans, std::move(call), assurance), command_(std::move(command)) {}

 private:
  kv::Denial CheckRights(const kv::Rights& rights) const override { return rights.CheckCommand(command_); }

  std::optional<Failure> Read(const kv::View& view) override {
    const v1::CommandResult result = kv::ReadTransaction(view, std::move(command_));
    if (result.refusal() != v1::CommandResult::REFUSAL_NONE) return RefusalOf(result);
    FillResponse(result, call_->response());
    TellRecords(result, view.RecordsOf(result), call_->response());
    return std::nullopt;
  }

  v1::Command command_;
};

void Scans::AddToBatch(size_t weight, Job job) {
  if (batch_weight_ + weight > kPageWeight) RunBatch();
  batch_.push_back(std::move(job));
  batch_weight_ += weight;
  if (batch_weight_ == kPageWeight) return RunBatch();
  if (batch_.size() == 1) batch_timer_.Set(loop_.RoughlyNow());
}

void Scans::RunBatch() {
  batch_timer_.Cancel();
  batch_weight_ = 0;
  const auto batch = std::make_shared<std::vector<Job>>(std::exchange(batch_, {}));
  thread_.Run(
      [&jobs = *batch] {
        for (Job& job : jobs) std::exchange(job.read, nullptr)();
      },
      [batch] {
        for (const Job& job : *batch) job.done();
      });
}

void Scans::Answer(RangeCall call, const Assurance& assurance, SendPart send_part) {
  std::make_shared<RangeScan>(*this, std::move(call), assurance, std::move(send_part))->AwaitTurn();
}

void Scans::Answer(HistoryCall call, const Assurance& assurance) {
  std::make_shared<HistoryScan>(*this, std::move(call), assurance)->AwaitTurn();
}

void Scans::Answer(TxnCall call, const Assurance& assurance, v1::Command command) {
  std::make_shared<TxnScan>(*this, std::move(call), assurance, std::move(command))->AwaitTurn();
}

}  // namespace decree::rpc
