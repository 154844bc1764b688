#pragma once
// The receiving end of clients' pipelines: streams that carry requests and answers in batches, which share the cost
// that each request would have as a call of its own.
//
// Answers that gather while a batch is being written make up the next one. A client that does not take its answers is
// not served further until it does. Large batches are served in turns, like everybody else's. If a client sends more
// than the node can hold, its requests wait in line: nothing more is read from a stream until all that was read has
// been served. A client whose waiting requests take too much memory even so loses the stream that sends more.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "decree/v1/kv.pb.h"
#include "rpc/common/failure.h"
#include "rpc/common/pipelined_methods.h"
#include "rpc/limits/admission.h"
#include "rpc/limits/budget.h"
#include "rpc/loop/event_loop.h"
#include "rpc/service/call.h"
#include "rpc/transport/methods.h"
#include "rpc/transport/server_call.h"
#include "rpc/transport/stream.h"

namespace decree::rpc {

class PipelineService {
 public:
  class Pipeline;
  // Of a request when it is admitted.
  struct Timing {
    Duration waited;
    Duration left;
    Time arrived;   // its batch
    Time admitted;  // roughly
  };
  // Serves an admitted request, which may be moved from.
  using Serve = std::function<void(const std::shared_ptr<Pipeline>&, Timing, v1::PipelinedRequest&, Admission::Place)>;

  // All references must outlive the service. It is offered at the port that has these methods.
  PipelineService(EventLoop& loop, Admission& admission, Budget& room, Methods& methods, Serve serve);
  ~PipelineService();

  // Sends the answers that have gathered. Call it when the events of a turn have been handled.
  void Flush() { streams_.FlushBatches(); }
  // Reads no more requests, and ends each stream with this error as soon as those that were read are answered.
  void Close(std::function<Failure()> error) { streams_.Shutdown(std::move(error)); }
  // Whether requests were read that are not served yet.
  bool has_unserved() const { return unserved_ > 0; }

  // The holder of the room for a stream's answers.
  static Budget::Holder& TakerOf(Pipeline& stream);
  static const ServerCall& WireOf(const Pipeline& stream);
  // Adds an answer to the stream's next batch, for the caller to fill in; `room` covers its size. Null if the stream
  // has ended.
  static v1::PipelinedResponse* AddAnswer(Pipeline& stream, uint64_t id, Budget::Piece room);
  static void Refuse(Pipeline& stream, uint64_t id, const Failure& failure);

 private:
  // Serves the streams whose turn has come.
  void ServeOn();
  void ServeSoon() { serve_timer_.Set(loop_.Now()); }

  EventLoop& loop_;
  Admission& admission_;
  const Serve serve_;
  StreamGroup streams_;
  std::vector<std::shared_ptr<Pipeline>> to_serve_;  // streams whose batch was too large for one turn
  size_t unserved_ = 0;                              // streams whose batch is not served completely
  Timer serve_timer_;
};

// A request that came by a pipeline.
template <typename Request, typename Response>
class PipelinedCall final : public Call<Request, Response> {
 public:
  using StreamPtr = std::shared_ptr<PipelineService::Pipeline>;

  // Moves the contents out of `request`.
  PipelinedCall(StreamPtr stream, uint64_t id, PipelineService::Timing timing, Request& request, Admission::Place place,
                MethodMetrics& metrics)
      : stream_(std::move(stream)), id_(id), waited_(timing.waited), time_left_(timing.left), metrics_(metrics) {
    this->trace_.arrived = timing.arrived;
    this->trace_.admitted = timing.admitted;
    this->Enter(std::move(place));
    this->request_.Swap(&request);
    this->taker_ = {stream_, &PipelineService::TakerOf(*stream_)};
  }

  bool IsGone() const override { return wire().is_ending(); }
  const std::string& caller() const override { return wire().connection()->address(); }
  Origin origin() const override { return wire().connection()->origin(); }
  CallerIdentity Identity() const override { return wire().Identity(); }
  std::optional<Duration> WaitInStream() const override { return waited_; }
  // The time left when the request arrived.
  Duration TimeLeft() const override { return time_left_; }
  void Finish() override {
    metrics_.Record(this->trace_, *this, nullptr, wire().Now());
    this->LeavePlace();
    v1::PipelinedResponse* const answer =
        PipelineService::AddAnswer(*stream_, id_, this->TakeRoom(this->response_.ByteSizeLong()));
    if (answer != nullptr) PipelinedMethodOf<Request>::In(*answer).Swap(&this->response_);
  }
  void Fail(const Failure& failure) override {
    metrics_.Record(this->trace_, *this, &failure, wire().Now());
    this->LeavePlace();
    PipelineService::Refuse(*stream_, id_, failure);
  }

 private:
  const ServerCall& wire() const { return PipelineService::WireOf(*stream_); }

  const StreamPtr stream_;
  const uint64_t id_;
  const Duration waited_;
  const Duration time_left_;
  MethodMetrics& metrics_;
};

}  // namespace decree::rpc
