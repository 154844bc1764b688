#include "rpc/api/native/pipeline_service.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <glog/logging.h>

#include "paxos/base/rare_case.h"
#include "rpc/api/native/request_batch.h"
#include "rpc/api/native/stream_lag.h"
#include "rpc/common/channel_arguments.h"
#include "rpc/common/failure.h"
#include "rpc/transport/request_bytes.h"

namespace decree::rpc {
namespace {

// How many requests of a stream are begun before the node and the other streams have their turn.
constexpr int kServedAtOnce = 1024;

}  // namespace

// A stream and the requests that it has brought.
class PipelineService::Pipeline final : public Stream<v1::RequestBatch, v1::ResponseBatch> {
 public:
  Pipeline(PipelineService& owner, std::unique_ptr<ServerCall> call)
      : Stream(owner.streams_, std::move(call)), owner_(owner), client_(connection().AdmittedBy(owner.admission_)) {}

  // Adds an answer to the next batch, for the caller to fill in; `room` covers its size on the wire. Null if nobody
  // waits for it any more.
  v1::PipelinedResponse* AddAnswer(uint64_t id, Budget::Piece room) {
    CHECK_GT(unanswered_, 0u) << "a request is answered twice";
    if (--unanswered_ == 0) wire().SetBusy(false);
    if (has_ended()) return nullptr;
    v1::PipelinedResponse* const answer = Append(std::move(room)).add_responses();
    answer->set_id(id);
    return answer;
  }

  // Goes on serving its batch.
  void ServeOn() {
    waits_for_turn_ = false;
    if (!has_ended() && batch_.has_value()) ServeBatch();
  }

 private:
  Callers::Connection& connection() const { return *wire().connection(); }
  std::shared_ptr<Pipeline> Share() { return std::static_pointer_cast<Pipeline>(shared_from_this()); }

  void OnMessage() override {
    // gRPC holds the message until it is served, and has to have room for those of others.
    Budget::Holder& requests = connection().requests();
    if (!requests.HasClientRoom()) return CutOff();
    const size_t bytes = wire().received_bytes();
    batch_.emplace(wire().TakeStream(), bytes);
    arrived_at_ = owner_.loop_.Now();
    batch_lag_.reset();
    held_ = requests.Charge(bytes);
    held_.Excuse();
    ++owner_.unserved_;
    // Requests of this client that are already waiting go first.
    client_->waiters.empty() ? ServeBatch() : WaitForPlace();
  }

  bool OwesResponses() const override { return unanswered_ > 0 || batch_.has_value(); }
  void OnClosed() override { DropBatch(); }

  void DropBatch() {
    if (batch_.has_value()) --owner_.unserved_;
    batch_.reset();
    held_ = {};
  }

  void CutOff() {
    RARE_CASE("a pipeline was cut off for what its client has sent");
    const std::string caller = connection().CutOff();
    LOG_EVERY_T(WARNING, 1) << "the connection from " << caller
                            << " is reset: that host's incomplete and queued requests "
                            << "have filled its request buffer";
    Abort(OutcomeUnknown(absl::StatusCode::kResourceExhausted,
                         "too many requests of this client are queued; send fewer at a time"));
  }

  void ServeBatch() {
    const Duration held = owner_.loop_.Now() - arrived_at_;
    const std::shared_ptr<Pipeline> self = Share();
    FlushSoon();
    for (int i = 0; !batch_->empty(); ++i) {
      if (batch_->is_broken()) return Reject();
      if (!HasCapacity()) return WaitForRoom();
      if (i == kServedAtOnce) return WaitForTurn();
      Admission::Place place = owner_.admission_.Enter(client_, Admission::BytesOf(batch_->next_bytes()));
      if (!place) return WaitForPlace();
      if (!batch_->TakeNext(request_)) continue;
      if (!request_.token().empty()) wire().SetToken(request_.token());
      if (unanswered_++ == 0) wire().SetBusy(true);
      if (!batch_lag_.has_value()) batch_lag_ = lag_.OnBatch(request_.sent_at_us(), arrived_at_);
      const Duration waited = *batch_lag_ + held;
      owner_.serve_(self,
                    {.waited = waited,
                     .left = TimeLeft(request_, waited),
                     .arrived = arrived_at_,
                     .admitted = arrived_at_ + held},
                    request_, std::move(place));
    }
    DropBatch();
    lag_.OnReading(owner_.loop_.Now());
    // The next batch may have come already. If it is served in this turn, its answers leave with these.
    if (!owner_.streams_.is_shutting_down()) Read();
  }

  void Reject() {
    Abort(OutcomeUnknown(
        absl::StatusCode::kInvalidArgument,
        StrCat(
            "the message is not a valid decree.v1.RequestBatch, or a request in it has too many fields; the limit is ",
            kRequestFieldsMax, ", and for a transaction ", kTransactionFieldsMax)));
  }

  // ---- What it may wait for; then it goes on with ServeOn ----

  void WaitForTurn() {
    if (std::exchange(waits_for_turn_, true)) return;
    owner_.to_serve_.push_back(Share());
    owner_.ServeSoon();
  }

  void WaitForPlace() {
    if (std::exchange(waits_for_turn_, true)) return;
    owner_.admission_.Await(client_, [self = Share()] { self->ServeOn(); });
  }

  void WaitForRoom() {
    if (std::exchange(waits_for_turn_, true)) return;
    AwaitCapacity([this] { ServeOn(); });
  }

  Duration TimeLeft(const v1::PipelinedRequest& request, Duration waited) const {
    constexpr uint64_t kMaxUs = uint64_t{1} << 40;
    if (request.time_left_us() == 0) return wire().method().default_timeout;
    return std::chrono::microseconds(std::min(request.time_left_us(), kMaxUs)) - waited;
  }

  // The failure is that of the stream, and says nothing about any single unanswered request.
  void Abort(const Failure& failure) {
    DropBatch();
    Fail(failure);
  }

  PipelineService& owner_;
  const Admission::ClientPtr client_;
  std::optional<RequestBatch> batch_;  // not served completely
  Budget::Piece held_;                 // the memory of its message
  Time arrived_at_;
  StreamLag lag_;
  std::optional<Duration> batch_lag_;  // known from its first request on
  v1::PipelinedRequest request_;       // the request being served
  size_t unanswered_ = 0;
  bool waits_for_turn_ = false;
};

PipelineService::PipelineService(EventLoop& loop, Admission& admission, Budget& room, Methods& methods, Serve serve)
    : loop_(loop), admission_(admission), serve_(std::move(serve)), streams_(room), serve_timer_(loop.timers(), [this] {
        ServeOn();
      }) {
  // `RequestBatch` applies the limit on fields to each request.
  methods.Add<v1::RequestBatch, v1::ResponseBatch>(
      {.path = "/decree.v1.KV/Pipeline",
       .access = Access::kWrite,
       .request_bytes_max = kClientMessageBytesMax,
       .takes_bytes = true},
      [this](std::unique_ptr<ServerCall> call) { std::make_shared<Pipeline>(*this, std::move(call))->Begin(); });
}

PipelineService::~PipelineService() = default;

void PipelineService::ServeOn() {
  for (const std::shared_ptr<Pipeline>& stream : std::exchange(to_serve_, {})) stream->ServeOn();
}

Budget::Holder& PipelineService::TakerOf(Pipeline& stream) { return stream.taker(); }

const ServerCall& PipelineService::WireOf(const Pipeline& stream) { return stream.wire(); }

v1::PipelinedResponse* PipelineService::AddAnswer(Pipeline& stream, uint64_t id, Budget::Piece room) {
  return stream.AddAnswer(id, std::move(room));
}

void PipelineService::Refuse(Pipeline& stream, uint64_t id, const Failure& failure) {
  v1::PipelinedResponse* const answer = stream.AddAnswer(id, stream.taker().Charge(failure.text.size()));
  if (answer != nullptr) *answer->mutable_error() = failure.ToRequestError();
}

}  // namespace decree::rpc
