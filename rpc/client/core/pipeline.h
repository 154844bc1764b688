#pragma once
// A stream to one node that carries requests and answers in batches, which share the cost that each request would have
// as a call of its own.
//
//   closed ──first request──► opening ──► open ──any failure──► ending ──► closed
//
// At most one write is pending; requests that come meanwhile make up the next batch. When the stream breaks, all its
// requests fail, and the next request opens a new one.
//
// Requests may be sent from any thread. Everything else happens on the thread that handles the queue's events.

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <set>
#include <unordered_map>
#include <utility>
#include <vector>

#include <grpcpp/client_context.h>
#include <grpcpp/completion_queue.h>
#include <grpcpp/support/async_stream.h>
#include <grpcpp/support/status.h>

#include "decree/v1/kv.grpc.pb.h"
#include "paxos/base/time.h"
#include "rpc/client/core/attempt_error.h"
#include "rpc/client/core/endpoint_channel.h"
#include "rpc/common/event.h"

namespace decree::rpc {

class Pipeline {
 public:
  // A request under way. It must live until its end is reported on the queue's thread.
  class Request {
   public:
    virtual ~Request() = default;
    // Fills in the request. Called at most once, with the pipeline's lock held.
    virtual void Fill(v1::PipelinedRequest& wire) = 0;
    // Exactly one of these reports the end. `answer` is no error, and may be moved from.
    virtual void OnAnswer(v1::PipelinedResponse& answer) = 0;
    virtual void OnFailure(AttemptEnd end) = 0;

   private:
    friend class Pipeline;
    uint64_t id_ = 0;
    Time deadline_;
    bool was_sent_ = false;
  };

  // `channel` and `queue` must outlive the pipeline, which must be closed before it is destroyed, if it was ever used.
  // `expire_at` is told when to call `Expire` next, on whichever thread sends.
  Pipeline(EndpointChannel& channel, grpc::CompletionQueue& queue, const Clock& clock,
           std::function<void(Time)> expire_at);
  Pipeline(const Pipeline&) = delete;
  Pipeline& operator=(const Pipeline&) = delete;

  // Sends the request at once, or with the next batch if a write is pending. It fails at `deadline`. Thread-safe.
  void Send(Request& request, Time deadline);
  // Sends the request with the next `Flush`.
  void SendLater(Request& request, Time deadline);
  // The requests that are written from now on use this token. Thread-safe.
  void SetToken(std::string token);

  // ---- On the queue's thread ----

  // Call it when all ready events have been handled.
  void Flush();
  // Fails requests whose deadline has passed.
  void Expire();
  // Fails the request with CANCELLED if it was not sent yet.
  void Withdraw(Request& request);
  // The same even if it was sent. Its answer is then ignored.
  void Abandon(Request& request);

  // ---- The end; any thread ----

  // Closes the pipeline for good. Requests under way fail with CANCELLED, and later ones with the next `Flush`.
  void Close();
  bool is_closed() const;
  // Waits for the end. Must not be called on the queue's thread.
  void AwaitClosed();

 private:
  enum class State { kClosed, kOpening, kOpen, kEnding };
  using Stream = grpc::ClientAsyncReaderWriter<v1::RequestBatch, v1::ResponseBatch>;

  void OnStarted(bool ok);
  void OnWritten(bool ok);
  void OnRead(bool ok);
  void OnFinished(bool ok);
  void FailAll(AttemptEnd end);
  void Drop(Request& request, bool even_if_sent);

  // ---- Under the lock ----

  // True if `expire_at_` must be told of the deadline.
  bool Add(Request& request, Time deadline);
  void FlushLocked();
  void Write();
  // Ends the stream: waits for its pending operations, then takes the status.
  void End();
  void* Tag(Event& event);
  Request* Take(uint64_t id);

  EndpointChannel& channel_;
  grpc::CompletionQueue& queue_;
  const Clock& clock_;
  const std::function<void(Time)> expire_at_;

  mutable std::mutex mutex_;
  std::condition_variable closed_;
  State state_ = State::kClosed;
  bool is_closing_ = false;
  bool is_writing_ = false;
  std::string token_;
  std::string stream_token_;  // the last one sent on this stream
  int under_way_ = 0;         // pending operations of this stream
  uint64_t next_id_ = 1;
  std::unordered_map<uint64_t, Request*> requests_;  // all that have not ended, by id
  std::set<std::pair<Time, uint64_t>> deadlines_;    // with their ids
  Time expires_ = kTimeNever;                        // what `expire_at_` was last told
  std::vector<uint64_t> unsent_;                     // ids; some may have ended

  std::unique_ptr<grpc::ClientContext> context_;
  std::unique_ptr<Stream> stream_;
  v1::ResponseBatch answers_;  // the queue's thread only
  grpc::Status status_;

  MemberEvent<Pipeline, &Pipeline::OnStarted> started_{this};
  MemberEvent<Pipeline, &Pipeline::OnWritten> written_{this};
  MemberEvent<Pipeline, &Pipeline::OnRead> read_{this};
  MemberEvent<Pipeline, &Pipeline::OnFinished> finished_{this};
};

}  // namespace decree::rpc
