#include "rpc/kv/pipeline_service.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <glog/logging.h>

#include "paxos/base/rare_case.h"
#include "rpc/failure.h"
#include "rpc/kv/request_batch.h"
#include "rpc/kv/stream_lag.h"
#include "rpc/loop/answer_batches.h"
#include "rpc/loop/request_bytes.h"

namespace decree::rpc {
namespace {

// How many requests of a stream are begun before the node and the other streams have their turn.
constexpr int kServedAtOnce = 1024;

}  // namespace

// A stream and the requests that it has brought.
class PipelineService::Stream final : public ServerCall::Handler, public std::enable_shared_from_this<Stream> {
 public:
  Stream(PipelineService& owner, std::unique_ptr<ServerCall> call)
      : owner_(owner),
        call_(std::move(call)),
        client_(call_->connection()->AdmittedBy(owner.admission_)),
        taker_(owner.room_, call_->connection()->client(), [this] { return call_->connection()->CutOff(); }) {}

  void Begin() {
    call_->Begin(shared_from_this());
    call_->Read();
  }

  Budget::Holder& taker() { return taker_; }
  const Callers::Connection& connection() const { return *call_->connection(); }
  bool has_ended() const { return call_->is_ending(); }

  // Adds an answer to the next batch, for the caller to fill in; `room` covers its size on the wire. Null if nobody
  // waits for it any more.
  v1::PipelinedResponse* AddAnswer(uint64_t id, Budget::Piece room) {
    CHECK_GT(unanswered_, 0u) << "a request is answered twice";
    if (--unanswered_ == 0) call_->SetBusy(false);
    if (call_->is_ending()) return nullptr;
    NeedsFlush();
    v1::PipelinedResponse* const answer = unsent_.ForNext(std::move(room)).add_responses();
    answer->set_id(id);
    return answer;
  }

  void Flush() {
    needs_flush_ = false;
    if (call_->is_ending()) return;
    if (!call_->is_writing() && !unsent_.empty()) Write();
    EndIfDone();
  }

  // Goes on serving its batch.
  void ServeOn() {
    waits_for_turn_ = false;
    if (!call_->is_ending() && batch_.has_value()) ServeBatch();
  }

  // Takes no more requests.
  void Close() { NeedsFlush(); }

 private:
  void OnMessage() override {
    // gRPC holds the message until it is served, and has to have room for those of others.
    Budget::Holder& requests = call_->connection()->requests();
    if (!requests.HasClientRoom()) return CutOff();
    const size_t bytes = call_->received_bytes();
    batch_.emplace(call_->TakeStream(), bytes);
    arrived_at_ = owner_.loop_.Now();
    batch_lag_.reset();
    held_ = requests.Charge(bytes);
    held_.Excuse();
    ++owner_.unserved_;
    // Requests of this client that are already waiting go first.
    client_->waiting == 0 ? ServeBatch() : WaitForPlace();
  }

  void OnHalfClosed() override {
    has_read_all_ = true;
    NeedsFlush();
  }

  void OnWritten() override {
    unsent_.OnLeft();
    NeedsFlush();
  }

  void OnGone() override {
    unsent_.OnLeft();
    unsent_.Clear();
    DropBatch();
    taker_.Close();
    owner_.streams_.erase(shared_from_this());
  }

  bool HasRoom() const { return taker_.HasRoom(Budget::Size::kSmall); }

  void DropBatch() {
    if (batch_.has_value()) --owner_.unserved_;
    batch_.reset();
    held_ = {};
  }

  void CutOff() {
    RARE_CASE("a pipeline was cut off for what its client has sent");
    const std::string caller = call_->connection()->CutOff();
    LOG_EVERY_T(WARNING, 1) << "the connection from " << caller << " is reset: requests from that host which are "
                            << "unfinished or wait to be served leave no room for more";
    End(OutcomeUnknown(grpc::StatusCode::RESOURCE_EXHAUSTED, "too many requests of this client wait to be served"));
  }

  void ServeBatch() {
    const Duration held = owner_.loop_.Now() - arrived_at_;
    const std::shared_ptr<Stream> self = shared_from_this();
    NeedsFlush();
    for (int i = 0; !batch_->empty(); ++i) {
      if (batch_->is_broken()) return Reject();
      if (!HasRoom()) return WaitForRoom();
      if (i == kServedAtOnce) return WaitForTurn();
      Admission::Place place = owner_.admission_.Enter(client_, Admission::BytesOf(batch_->next_bytes()));
      if (!place) return WaitForPlace();
      if (!batch_->TakeNext(request_)) continue;
      if (unanswered_++ == 0) call_->SetBusy(true);
      if (!batch_lag_.has_value()) batch_lag_ = lag_.OnBatch(request_.sent_at_us(), arrived_at_);
      const Duration waited = *batch_lag_ + held;
      owner_.serve_(self, {.waited = waited, .left = TimeLeft(request_, waited)}, request_, std::move(place));
    }
    DropBatch();
    lag_.OnReading(owner_.loop_.Now());
    // The next batch may have come already. If it is served in this turn, its answers leave with these.
    if (!owner_.is_closing_) call_->Read();
  }

  void Reject() {
    End(OutcomeUnknown(grpc::StatusCode::INVALID_ARGUMENT,
                       StrCat("what was sent is no decree.v1.RequestBatch, or one of its requests has more than ",
                              kRequestFieldsMax, " fields, and a transaction ", kTransactionFieldsMax, " more")));
  }

  // ---- What it may wait for; then it goes on with ServeOn ----

  void WaitForTurn() {
    if (std::exchange(waits_for_turn_, true)) return;
    owner_.to_serve_.push_back(shared_from_this());
    owner_.ServeSoon();
  }

  void WaitForPlace() {
    if (std::exchange(waits_for_turn_, true)) return;
    owner_.admission_.Await(client_, [self = shared_from_this()] { self->ServeOn(); });
  }

  void WaitForRoom() {
    if (std::exchange(waits_for_turn_, true)) return;
    taker_.Await(Budget::Size::kSmall, kTimeNever, [self = shared_from_this()](bool has_room) {
      if (has_room) self->ServeOn();
    });
  }

  // 0 would mean the default, so an expired time becomes the shortest possible one.
  static Duration TimeLeft(const v1::PipelinedRequest& request, Duration waited) {
    constexpr uint64_t kMaxUs = uint64_t{1} << 40;
    if (request.time_left_us() == 0) return Duration::zero();
    const auto left = std::chrono::microseconds(std::min(request.time_left_us(), kMaxUs)) - waited;
    return left > Duration::zero() ? Duration(left) : Duration(-1);
  }

  void Write() {
    call_->Write(unsent_.front());
    unsent_.PopFront();
  }

  void EndIfDone() {
    if (unanswered_ > 0 || call_->is_writing() || !unsent_.empty()) return;
    if (has_read_all_) {
      End(std::nullopt);
    } else if (owner_.is_closing_ && !batch_.has_value()) {
      End(owner_.closing_());
    }
  }

  // The failure is that of the stream, and says nothing about any single unanswered request.
  void End(const std::optional<Failure>& failure) {
    unsent_.Clear();
    DropBatch();
    failure.has_value() ? call_->Fail(*failure) : call_->End(grpc::Status::OK);
    taker_.Close();
  }

  void NeedsFlush() {
    if (std::exchange(needs_flush_, true)) return;
    owner_.to_flush_.push_back(shared_from_this());
  }

  PipelineService& owner_;
  const std::unique_ptr<ServerCall> call_;
  const Admission::ClientPtr client_;
  std::optional<RequestBatch> batch_;  // not served completely
  Budget::Piece held_;                 // the memory of its message
  Time arrived_at_;
  StreamLag lag_;
  std::optional<Duration> batch_lag_;  // known from its first request on
  v1::PipelinedRequest request_;       // the request being served
  size_t unanswered_ = 0;
  Budget::Holder taker_;
  AnswerBatches<v1::ResponseBatch> unsent_;

  bool has_read_all_ = false;
  bool needs_flush_ = false;
  bool waits_for_turn_ = false;
};

PipelineService::PipelineService(EventLoop& loop, Admission& admission, Budget& room, Methods& methods, Serve serve,
                                 Closing closing)
    : loop_(loop),
      admission_(admission),
      room_(room),
      serve_(std::move(serve)),
      closing_(std::move(closing)),
      serve_timer_(loop.timers(), [this] { ServeOn(); }) {
  methods.Add("/decree.v1.KV/Pipeline", [this](std::unique_ptr<ServerCall> call) { Receive(std::move(call)); });
}

PipelineService::~PipelineService() = default;

void PipelineService::Receive(std::unique_ptr<ServerCall> call) {
  Stream& stream = **streams_.insert(std::make_shared<Stream>(*this, std::move(call))).first;
  stream.Begin();
  if (is_closing_) stream.Close();
}

void PipelineService::Flush() {
  for (const std::shared_ptr<Stream>& stream : std::exchange(to_flush_, {})) stream->Flush();
}

void PipelineService::ServeOn() {
  for (const std::shared_ptr<Stream>& stream : std::exchange(to_serve_, {})) stream->ServeOn();
}

void PipelineService::Close() {
  is_closing_ = true;
  for (const std::shared_ptr<Stream>& stream : streams_) stream->Close();
}

Budget::Holder& PipelineService::TakerOf(Stream& stream) { return stream.taker(); }

const Callers::Connection& PipelineService::ConnectionOf(const Stream& stream) { return stream.connection(); }

bool PipelineService::HasEnded(const Stream& stream) { return stream.has_ended(); }

v1::PipelinedResponse* PipelineService::AddAnswer(Stream& stream, uint64_t id, Budget::Piece room) {
  return stream.AddAnswer(id, std::move(room));
}

void PipelineService::Refuse(Stream& stream, uint64_t id, const Failure& failure) {
  v1::PipelinedResponse* const answer = stream.AddAnswer(id, stream.taker().Charge(failure.text.size()));
  if (answer != nullptr) *answer->mutable_error() = failure.ToRequestError();
}

}  // namespace decree::rpc
