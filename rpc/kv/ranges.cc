#include "rpc/kv/ranges.h"

#include <memory>
#include <string>
#include <utility>

#include "kv/range_query.h"
#include "rpc/kv/answers.h"
#include "rpc/loop/caller_address.h"
#include "rpc/range_pages.h"

namespace decree::rpc {
namespace {

// A view keeps what compactions have removed on the disk. After so long a reading goes on with a new one, if that still
// has its revision.
constexpr Duration kViewTimeMax = Seconds(300);

Failure PageFailure(const Status& status) {
  Failure failure = NotExecuted(ToGrpc(status).error_code(), std::string(status.message()));
  if (absl::IsFailedPrecondition(status)) failure.detail.set_reason(v1::ErrorDetail::REASON_OVER_BUDGET);
  return failure;
}

}  // namespace

// One call, over all its pages. Whatever it waits for holds a reference to it.
class Ranges::Reading : public std::enable_shared_from_this<Reading> {
 public:
  Reading(Ranges& ranges, RangeCall call, SendPart send_part)
      : ranges_(ranges),
        call_(std::move(call)),
        send_part_(std::move(send_part)),
        view_timer_(ranges.loop_.timers(), [this] { view_.reset(); }) {}

  // It holds no room while it stands in line.
  void AwaitTurn() {
    ranges_.line_.Enter(ClientOf(call_->caller()), 1, [self = shared_from_this()] { return self->OnTurn(); });
  }

 private:
  // False if it makes no use of its turn.
  bool OnTurn() {
    if (call_->taker().HasRoom(Budget::Size::kLarge)) return BeginPage(/*has_turn=*/true);
    // The line goes on without it. There is not much room, so few pages come back at once.
    call_->taker().Await(Budget::Size::kLarge, call_->answer_by(), [self = shared_from_this()](bool has_room) {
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
      view_ = ranges_.machine_.view();
      view_timer_.Set(ranges_.loop_.RoughlyNow() + kViewTimeMax);
    }
    Budget::Piece room = call_->taker().Charge(kv::kBudgetBytes);
    room.Excuse();  // The client can take nothing before it is read.
    call_->Hold(std::move(room));
    const kv::State& state = view_->state();
    FillHeader(ranges_.leadership_.self(), state.revision, state.epoch, *call_->response().mutable_header());
    call_->response().set_read(call_->request().read());
    ranges_.thread_.Run([this, view = view_] { status_ = kv::ReadPage(*view, call_->request(), call_->response()); },
                        [self = shared_from_this(), has_turn] {
                          self->OnPage();
                          if (has_turn) self->ranges_.line_.OnEnded(1);
                        });
    return true;
  }

  std::optional<Failure> FindObstacle() const {
    if (call_->IsGone() || ranges_.loop_.RoughlyNow() >= call_->answer_by()) {
      return NotExecuted(grpc::StatusCode::DEADLINE_EXCEEDED,
                         StrCat("this or other ranges were read until the deadline had passed", kNotServed));
    }
    // Meanwhile the state may have been given up, or found to be wrong.
    if (!ranges_.leadership_.MayServe()) return ranges_.leadership_.NoMember();
    const v1::RangeRequest& request = call_->request();
    const uint64_t newest = ranges_.machine_.state().revision;
    if (request.revision() <= newest || request.read() != v1::READ_MODE_STALE) return std::nullopt;
    return NotExecuted(grpc::StatusCode::UNAVAILABLE,
                       StrCat("revision ", request.revision(), " is not made yet here, where the newest is ", newest,
                              "; this node may be behind"));
  }

  void OnPage() {
    if (!status_.ok()) return call_->Fail(PageFailure(status_));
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
    part.Clear();
    call_->Hold({});
    AwaitTurn();
  }

  Ranges& ranges_;
  const RangeCall call_;  // its request is that for the next page
  const SendPart send_part_;
  std::shared_ptr<const kv::View> view_;
  Timer view_timer_;
  Status status_;  // of the last page
  uint64_t counted_ = 0;
};

void Ranges::Answer(RangeCall call, SendPart send_part) {
  std::make_shared<Reading>(*this, std::move(call), std::move(send_part))->AwaitTurn();
}

}  // namespace decree::rpc
