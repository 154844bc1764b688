#include "rpc/transport/stream.h"

namespace decree::rpc {

void StreamGroup::FlushBatches() {
  for (const std::shared_ptr<StreamBase>& stream : std::exchange(to_flush_, {})) stream->Flush();
}

// A stream leaves the set only in a later event, so flushing does not change it.
void StreamGroup::FlushAll() {
  for (StreamBase* const stream : streams_) stream->Flush();
}

void StreamGroup::Shutdown(std::function<Failure()> error) {
  shutdown_error_ = std::move(error);
  FlushAll();
}

StreamBase::StreamBase(StreamGroup& group, std::unique_ptr<ServerCall> wire)
    : group_(group),
      wire_(std::move(wire)),
      taker_(group.responses_, wire_->connection()->client(), [this] { return wire_->connection()->CutOff(); }) {}

void StreamBase::Begin() {
  wire_->Begin(shared_from_this());
  group_.streams_.insert(this);
  if (group_.is_shutting_down()) Flush();
  Read();
}

void StreamBase::Read() {
  if (!has_ended()) wire_->Read();
}

bool StreamBase::TakeMessage(google::protobuf::Message& request) {
  if (!wire_->TakeRequest(request)) {
    Fail(wire_->Unreadable());
  } else if (wire_->method().is_long_lived && !wire_->MakeLongLived()) {
    Fail(Overloaded("this client has used up its share of the long-lived streams; close some, or raise --streams-max"));
  }
  return !has_ended();
}

void StreamBase::OnHalfClosed() {
  is_half_closed_ = true;
  Flush();
}

void StreamBase::AwaitCapacity(std::function<void()> then) {
  taker_.Await(Budget::Size::kSmall, kTimeNever, [self = shared_from_this(), then = std::move(then)](bool has_room) {
    if (has_room && !self->has_ended()) then();
  });
}

void StreamBase::SendEncoded(const grpc::Slice& response) {
  SendEncoded(grpc::ByteBuffer(&response, 1), taker_.Charge(response.size()));
}

void StreamBase::SendEncoded(const grpc::ByteBuffer& response, Budget::Piece memory) {
  if (has_ended()) return;
  unsent_.AddSealed(Payload(response), std::move(memory));
  Flush();
}

void StreamBase::QueueUntilFlush(Payload response, size_t bytes) {
  if (has_ended()) return;
  // It may wait for long, and only its size on the wire is counted.
  if (wire_->is_writing()) response.Encoded();
  unsent_.AddSealed(std::move(response), taker_.Charge(bytes));
  FlushSoon();
}

google::protobuf::Message& StreamBase::AppendTo(const google::protobuf::Message& prototype, Budget::Piece memory) {
  is_batching_ = true;
  FlushSoon();
  Payload& response = unsent_.ForNext(std::move(memory));
  if (response.message == nullptr) response.message.reset(prototype.New());
  return *response.message;
}

void StreamBase::FlushSoon() {
  if (!std::exchange(is_flush_scheduled_, true)) group_.to_flush_.push_back(shared_from_this());
}

void StreamBase::Flush() {
  is_flush_scheduled_ = false;
  if (has_ended() || wire_->is_writing()) return;
  if (unsent_.empty()) OnDrained();
  if (has_ended() || wire_->is_writing()) return;
  if (!unsent_.empty()) {
    std::vector<Payload> messages;
    for (; unsent_.MayPop(); unsent_.PopFront()) messages.push_back(std::move(unsent_.front()));
    return wire_->Write(std::move(messages));
  }
  if (OwesResponses()) return;
  if (is_half_closed_) return End(grpc::Status::OK);
  if (group_.is_shutting_down()) Fail(group_.shutdown_error_());
}

void StreamBase::OnWritten() {
  unsent_.OnLeft();
  // Later events of this iteration may add to the next batch.
  is_batching_ ? FlushSoon() : Flush();
}

void StreamBase::End(const grpc::Status& status) {
  wire_->End(status);
  Discard();
}

void StreamBase::Fail(const Failure& failure) {
  if (!has_ended()) wire_->Fail(failure);
  Discard();
}

void StreamBase::Discard() {
  unsent_.Clear();
  taker_.Close();
}

void StreamBase::OnGone() {
  unsent_.OnLeft();
  Discard();
  group_.streams_.erase(this);
  OnClosed();
}

}  // namespace decree::rpc
