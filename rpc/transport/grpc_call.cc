#include "rpc/transport/grpc_call.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "rpc/common/grpc_status.h"
#include "rpc/transport/call_source.h"

namespace decree::rpc {
namespace {

constexpr int64_t kYearSeconds = int64_t{365} * 24 * 3600;
// A field can take fifty times its bytes in memory, which no budget counts yet. The loop parses requests with more.
constexpr int kEarlyFieldsMax = 128;
constexpr size_t kReadAheadBytes = 32 << 10;
// What a message that was read ahead costs beside its bytes.
constexpr size_t kMessageOverheadBytes = 256;

}  // namespace

GrpcCall::GrpcCall(CallSource& source) : source_(source), front_(source.front()) {}

void GrpcCall::Await(CallSource& source, grpc::AsyncGenericService& service) {
  auto* const call = new GrpcCall(source);
  EventLoop& events = call->front_.events();
  // Expect this event only once the call has arrived: for a call that never does, gRPC sends no "done".
  call->context_.AsyncNotifyWhenDone(events.ExpectedTag(call->done_));
  service.RequestCall(&call->context_, &call->stream_, events.queue(), events.queue(), call->Tag(call->arrived_));
}

void GrpcCall::OnArrived(bool ok) {
  --operations_;
  std::unique_ptr<GrpcCall> self(this);
  if (!ok) return source_.OnShutdown();
  static_cast<void>(Tag(done_));
  caller_ = context_.peer();
  if (!caller_.starts_with("ipv")) {
    std::string named = Metadata(kGatewayCallerKey);
    is_from_gateway_ = !named.empty();
    if (is_from_gateway_) caller_ = std::move(named);
  }
  arrived_at_ = front_.events().Now();
  deadline_ = FindDeadline();
  source_.OnArrived(std::move(self));
}

Time GrpcCall::FindDeadline() const {
  const gpr_timespec deadline = gpr_convert_clock_type(context_.raw_deadline(), GPR_CLOCK_MONOTONIC);
  if (gpr_time_cmp(deadline, gpr_inf_future(GPR_CLOCK_MONOTONIC)) == 0) return kTimeNever;
  const gpr_timespec left = gpr_time_sub(deadline, gpr_now(GPR_CLOCK_MONOTONIC));
  // A caller may name ten thousand years, which a Duration does not hold.
  if (left.tv_sec > kYearSeconds) return kTimeNever;
  return arrived_at_ + std::chrono::seconds(left.tv_sec) + std::chrono::nanoseconds(left.tv_nsec);
}

std::string GrpcCall::Metadata(const char* key) const {
  const auto& all = context_.client_metadata();
  const auto found = all.find(key);
  return found == all.end() ? std::string() : std::string(found->second.data(), found->second.size());
}

std::string GrpcCall::AuthProperty(const char* name) const {
  const std::shared_ptr<const grpc::AuthContext> auth = context_.auth_context();
  if (auth == nullptr) return "";
  const std::vector<grpc::string_ref> found = auth->FindPropertyValues(name);
  return found.empty() ? "" : std::string(found.front().data(), found.front().size());
}

void GrpcCall::ReadEarly() {
  is_read_early_ = true;
  Read();
}

void GrpcCall::Read() {
  if (is_ending_) return;
  // Only a stream asks for a second message.
  if (has_read_ && front_.has_thread()) read_ahead_bytes_ = kReadAheadBytes;
  stream_.Read(&incoming_, Tag(read_));
}

void GrpcCall::OnRead(bool ok) {
  --operations_;
  if (is_ending_) return GoIfDone();
  Received received{.payload = {}, .bytes = incoming_.Length(), .is_end = !ok};
  received.payload.bytes.Swap(&incoming_);
  if (ok && !std::exchange(has_read_, true) && front_.has_thread()) {
    source_.NoteRequest(caller_, received.bytes);
    Parse(received);
  }
  // The next message is expected to be like this one.
  const size_t cost = received.bytes + kMessageOverheadBytes;
  read_ahead_bytes_ -= std::min(read_ahead_bytes_, cost);
  received.has_more = ok && cost <= read_ahead_bytes_;
  if (received.has_more) stream_.Read(&incoming_, Tag(read_));
  front_.Report([owner = owner_, received = std::move(received)]() mutable { owner->OnReceived(std::move(received)); });
}

// A request that this leaves as bytes is parsed, or rejected, by the loop.
void GrpcCall::Parse(Received& received) const {
  if (method_ == nullptr || method_->takes_bytes || received.bytes > method_->request_bytes_max) return;
  // gRPC's quota counts a large request for as long as it stays in gRPC's memory.
  if (is_read_early_ && received.bytes > kSmallBytes) return;
  std::unique_ptr<google::protobuf::Message> request(method_->request_prototype->New());
  if (!ParseRequest(received.payload.bytes, *request, std::min(method_->request_fields_max, kEarlyFieldsMax))) return;
  received.payload.message = std::move(request);
  received.payload.bytes.Clear();
}

void GrpcCall::Write(std::vector<Payload> messages) {
  if (is_ending_) return;
  // The budgets count the size on the wire, and a stalled client could keep the larger objects alive.
  for (Payload& message : messages) message.Encoded();
  outgoing_ = std::move(messages);
  next_outgoing_ = 0;
  WriteNext();
}

void GrpcCall::WriteNext() {
  const Payload message = std::move(outgoing_[next_outgoing_++]);
  grpc::WriteOptions options;
  // The messages then share one system call. The first write also carries the headers, and gRPC would never complete
  // it if it were buffered.
  if (std::exchange(has_written_, true) && next_outgoing_ < outgoing_.size()) options.set_buffer_hint();
  stream_.Write(message.bytes, options, Tag(written_));
}

void GrpcCall::OnWritten(bool ok) {
  --operations_;
  if (ok && !is_ending_ && next_outgoing_ < outgoing_.size()) return WriteNext();
  outgoing_ = std::vector<Payload>();
  if (is_ending_) return GoIfDone();
  front_.Report([owner = owner_, ok] { owner->OnWritten(ok); });
}

void GrpcCall::Finish(const grpc::Status& status, const std::optional<std::string>& detail) {
  if (std::exchange(is_ending_, true)) return;
  outgoing_.clear();
  if (detail.has_value()) context_.AddTrailingMetadata(kErrorDetailKey, *detail);
  stream_.Finish(status, Tag(finished_));
}

void GrpcCall::WriteAndFinish(Payload message) {
  if (std::exchange(is_ending_, true)) return;
  stream_.WriteAndFinish(message.Encoded(), grpc::WriteOptions(), grpc::Status::OK, Tag(finished_));
}

void GrpcCall::OnFinished(bool /*ok*/) {
  --operations_;
  GoIfDone();
}

// The caller has gone, or has received everything.
void GrpcCall::OnDone(bool /*ok*/) {
  --operations_;
  if (!std::exchange(is_ending_, true) && operations_ > 0) return front_.Report([owner = owner_] { owner->OnEnded(); });
  GoIfDone();
}

void GrpcCall::GoIfDone() {
  if (operations_ == 0) front_.Report([owner = owner_] { owner->OnGone(); });
}

void* GrpcCall::Tag(Event& event) {
  ++operations_;
  return front_.events().Tag(event);
}

}  // namespace decree::rpc
