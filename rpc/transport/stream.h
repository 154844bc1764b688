#pragma once
// The server's end of a streaming call. Every streaming method derives from `Stream`.
//
// A stream has one read and one write in progress at most. It reads a message only when the subclass asks for one, so a
// client that sends too much meets HTTP/2's flow control. Queued responses hold memory of a `Budget` until gRPC has
// written them. At shutdown a stream sends every response that it owes, and then ends with its group's error.
//
// Not thread-safe.

#include <functional>
#include <memory>
#include <unordered_set>
#include <utility>
#include <vector>

#include <google/protobuf/message.h>
#include <grpcpp/support/slice.h>

#include "rpc/common/failure.h"
#include "rpc/limits/answer_batches.h"
#include "rpc/limits/budget.h"
#include "rpc/transport/server_call.h"

namespace decree::rpc {

class StreamBase;

// The open streams of one method.
class StreamGroup {
 public:
  // `responses` and the group must outlive the streams.
  explicit StreamGroup(Budget& responses) : responses_(responses) {}

  // Writes the batches that have accumulated. If the streams use `Append` or `SendSoon`, call it in each event loop
  // iteration.
  void FlushBatches();
  // Flushes every stream, so that each one with nothing to send gets `OnDrained`.
  void FlushAll();
  // Ends all present and future streams with this error, each as soon as it owes no response.
  void Shutdown(std::function<Failure()> error);

  bool is_shutting_down() const { return shutdown_error_ != nullptr; }
  size_t size() const { return streams_.size(); }

 private:
  friend class StreamBase;

  Budget& responses_;
  std::unordered_set<StreamBase*> streams_;
  std::vector<std::shared_ptr<StreamBase>> to_flush_;
  std::function<Failure()> shutdown_error_;
};

// The part of `Stream` that does not depend on the message types.
class StreamBase : public ServerCall::Handler, public std::enable_shared_from_this<StreamBase> {
 public:
  // Reads the first message. The stream keeps itself alive until the call is gone.
  void Begin();
  // Starts the next write, if none is in progress; with nothing to write, ends the stream if its end is due.
  void Flush();

  ServerCall& wire() const { return *wire_; }
  // Holds the memory of this stream's responses.
  Budget::Holder& taker() { return taker_; }
  bool has_ended() const { return wire_->is_ending(); }

 protected:
  StreamBase(StreamGroup& group, std::unique_ptr<ServerCall> wire);

  // Called by `Flush` when everything queued has been written.
  virtual void OnDrained() {}
  // Whether a response will still be queued, so that the stream must not end yet.
  virtual bool OwesResponses() const { return false; }
  // The call is gone. Release whatever refers to it.
  virtual void OnClosed() {}
  // By default the stream ends with OK once it has sent what it owes.
  void OnHalfClosed() override;

  // Asks for the next message, which arrives in `OnMessage`. Does nothing if the stream has ended.
  void Read();
  bool HasCapacity() const { return taker_.HasRoom(Budget::Size::kSmall); }
  bool has_unsent() const { return !unsent_.empty(); }
  // Calls `then` once small responses fit again, unless the stream ends first.
  void AwaitCapacity(std::function<void()> then);
  // Queues a serialized response and flushes. Streams may share the slice.
  void SendEncoded(const grpc::Slice& response);
  // The same with memory that the caller has taken, possibly from another budget.
  void SendEncoded(const grpc::ByteBuffer& response, Budget::Piece memory);
  // Queues a response for the group's next `FlushBatches`, so that it shares a write with others.
  void QueueUntilFlush(Payload response, size_t bytes);
  // Has the group flush this stream in `FlushBatches`.
  void FlushSoon();
  // These end the stream immediately and discard the queued responses.
  void End(const grpc::Status& status);
  void Fail(const Failure& failure);

  bool TakeMessage(google::protobuf::Message& request);
  google::protobuf::Message& AppendTo(const google::protobuf::Message& prototype, Budget::Piece memory);

 private:
  void OnWritten() final;
  void OnGone() final;
  void Discard();

  StreamGroup& group_;
  const std::unique_ptr<ServerCall> wire_;
  Budget::Holder taker_;
  AnswerBatches<Payload> unsent_;
  bool is_batching_ = false;
  bool is_flush_scheduled_ = false;
  bool is_half_closed_ = false;
};

template <typename In, typename Out>
class Stream : public StreamBase {
 protected:
  using StreamBase::StreamBase;

  // Parses the message that has arrived. Returns false, and has ended the stream, if the message is malformed or over
  // the method's limits, or if a long-lived stream finds no capacity.
  bool Take(In& request) { return TakeMessage(request); }
  void Send(const Out& response) { SendEncoded(grpc::Slice(response.SerializeAsString())); }
  // Like `QueueUntilFlush`, and takes the contents of `response`.
  void SendSoon(Out& response) {
    const size_t bytes = response.ByteSizeLong();
    QueueUntilFlush(Payload::Take(response), bytes);
  }
  // The batch to which the caller adds one response; `memory` covers that response. The batch is written in the group's
  // next `FlushBatches`, or the first one after the write in progress.
  Out& Append(Budget::Piece memory) { return static_cast<Out&>(AppendTo(Out::default_instance(), std::move(memory))); }
};

}  // namespace decree::rpc
