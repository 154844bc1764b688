#include "rpc/transport/server_call.h"

#include <optional>
#include <utility>
#include <vector>

#include <glog/logging.h>
#include <grpc/grpc_security_constants.h>
#include <grpcpp/impl/codegen/proto_utils.h>

#include "rpc/common/grpc_status.h"
#include "rpc/transport/request_bytes.h"

namespace decree::rpc {
namespace {

using google::protobuf::Message;

// Shorter messages are parsed without counting, because their fields cannot take too much memory.
constexpr size_t kManyBytes = 256 << 10;
constexpr int64_t kYearInSeconds = 365 * 24 * 3600;

grpc::ByteBuffer BytesOf(const Message& message) {
  grpc::ByteBuffer bytes;
  bool is_own = false;
  CHECK(grpc::SerializationTraits<Message>::Serialize(message, &bytes, &is_own).ok());
  return bytes;
}

}  // namespace

// ---- Its life ----

ServerCall::ServerCall(EventLoop& loop, const Receive& receive) : loop_(loop), receive_(receive), wire_(&context_) {}

ServerCall::~ServerCall() {
  CHECK_EQ(under_way_, 0) << "a call is destroyed before it is gone";
  if (connection_ == nullptr) return;
  connection_->OnCallGone(state_, loop_.RoughlyNow());
}

void ServerCall::Await(EventLoop& loop, grpc::AsyncGenericService& service, const Receive& receive) {
  std::unique_ptr<ServerCall> call(new ServerCall(loop, receive));
  ServerCall& awaited = *call;
  awaited.self_ = std::move(call);
  // Expect this event only once the call has arrived: for a call that never does, gRPC sends no "done".
  awaited.context_.AsyncNotifyWhenDone(loop.ExpectedTag(awaited.done_));
  service.RequestCall(&awaited.context_, &awaited.wire_, loop.queue(), loop.queue(), awaited.Tag(awaited.arrived_));
}

void ServerCall::OnArrived(bool ok) {
  --under_way_;
  std::unique_ptr<ServerCall> self = std::move(self_);
  if (!ok) return;  // The server is shutting down.
  static_cast<void>(Tag(done_));
  receive_(std::move(self));
}

void ServerCall::SetConnection(std::shared_ptr<Callers::Connection> connection) {
  connection_ = std::move(connection);
  connection_->OnCall(state_, loop_.RoughlyNow());
}

void ServerCall::SetBusy(bool is_busy) {
  is_busy ? connection_->OnBusy(state_) : connection_->OnIdle(state_, loop_.RoughlyNow());
}

std::string ServerCall::AuthProperty(const char* name) const {
  const std::shared_ptr<const grpc::AuthContext> auth = context_.auth_context();
  if (auth == nullptr) return "";
  const std::vector<grpc::string_ref> found = auth->FindPropertyValues(name);
  return found.empty() ? "" : std::string(found.front().data(), found.front().size());
}

std::string ServerCall::CallerCertificate() const { return AuthProperty(GRPC_X509_PEM_CERT_PROPERTY_NAME); }

std::string ServerCall::Metadata(const char* key) const {
  const auto& all = context_.client_metadata();
  const auto found = all.find(key);
  return found == all.end() ? std::string() : std::string(found->second.data(), found->second.size());
}

std::string ServerCall::caller() const {
  std::string peer = context_.peer();
  if (peer.starts_with("ipv")) return peer;
  const std::string named = Metadata(kGatewayCallerKey);
  return named.empty() ? peer : named;
}

const CallerIdentity& ServerCall::Identity() const {
  if (identity_.has_value()) return *identity_;
  const bool is_gateway = !Metadata(kGatewayCallerKey).empty() && !context_.peer().starts_with("ipv");
  return identity_.emplace(
      CallerIdentity{.user = is_gateway ? Metadata(kGatewayUserKey) : AuthProperty(GRPC_X509_CN_PROPERTY_NAME),
                     .token = Metadata(is_gateway ? kGatewayTokenKey : "token"),
                     .requires_leader = Metadata("hasleader") == "true",
                     .presented_at = std::chrono::system_clock::now()});
}

void ServerCall::SetToken(const std::string& token) {
  CallerIdentity identity = Identity();
  identity.token = token.substr(0, kTokenBytesMax);
  identity.presented_at = std::chrono::system_clock::now();
  identity_ = std::move(identity);
}

Duration ServerCall::TimeLeftOr(Duration fallback) const {
  const gpr_timespec deadline = gpr_convert_clock_type(context_.raw_deadline(), GPR_CLOCK_MONOTONIC);
  if (gpr_time_cmp(deadline, gpr_inf_future(GPR_CLOCK_MONOTONIC)) == 0) return fallback;
  const gpr_timespec left = gpr_time_sub(deadline, gpr_now(GPR_CLOCK_MONOTONIC));
  // A caller may name ten thousand years, which a Duration does not hold.
  if (left.tv_sec > kYearInSeconds) return fallback;
  return std::chrono::seconds(left.tv_sec) + std::chrono::nanoseconds(left.tv_nsec);
}

Time ServerCall::Deadline() const {
  const Duration left = TimeLeftOr(Duration::max());
  return left == Duration::max() ? kTimeNever : loop_.Now() + left;
}

// The caller has gone, or has received everything.
void ServerCall::OnDone(bool) {
  --under_way_;
  is_ending_ = true;
  GoIfDone();
}

void ServerCall::OnFinished(bool) {
  --under_way_;
  GoIfDone();
}

void ServerCall::GoIfDone() {
  if (under_way_ > 0) return;
  const std::shared_ptr<Handler> handler = std::move(handler_);
  handler->OnGone();
}

void* ServerCall::Tag(Event& event) {
  ++under_way_;
  return loop_.Tag(event);
}

// ---- Messages ----

void ServerCall::Read() {
  CHECK(!is_ending_);
  wire_.Read(&received_, Tag(read_));
}

void ServerCall::OnRead(bool ok) {
  --under_way_;
  if (is_ending_) return GoIfDone();
  ok ? handler_->OnMessage() : handler_->OnHalfClosed();
}

std::string ServerCall::TakeBytes() {
  std::string bytes;
  bytes.reserve(received_.Length());
  {
    grpc::ProtoBufferReader pieces(&received_);
    const void* piece = nullptr;
    for (int size = 0; pieces.Next(&piece, &size);) bytes.append(static_cast<const char*>(piece), size);
  }
  received_.Clear();
  return bytes;
}

std::shared_ptr<google::protobuf::io::ZeroCopyInputStream> ServerCall::TakeStream() {
  struct Received {
    explicit Received(grpc::ByteBuffer& message) {
      bytes.Swap(&message);
      reader.emplace(&bytes);
    }
    grpc::ByteBuffer bytes;
    std::optional<grpc::ProtoBufferReader> reader;
  };
  const auto received = std::make_shared<Received>(received_);
  return {received, &*received->reader};
}

bool ServerCall::TakeMessage(Message& message) {
  if (received_.Length() > kManyBytes) {
    grpc::ProtoBufferReader reader(&received_);
    if (!HasFieldsWithin(method_->request_fields_max, *message.GetDescriptor(), reader)) return false;
  }
  return grpc::SerializationTraits<Message>::Deserialize(&received_, &message).ok();
}

bool ServerCall::TakeRequest(Message& request) {
  if (received_.Length() <= method_->request_bytes_max)
    return ParseRequest(TakeBytes(), request, method_->request_fields_max);
  received_.Clear();
  return false;
}

Failure ServerCall::Unreadable() const {
  return NotExecuted(absl::StatusCode::kInvalidArgument,
                     StrCat("what was sent is no ", method_->request_type->full_name(), " of at most ",
                            method_->request_fields_max, " fields and ", method_->request_bytes_max, " bytes",
                            method_->request_fields_max > kRequestFieldsMax ? ", or it is nested far too deeply" : ""));
}

void ServerCall::Write(const Message& message) { Write(BytesOf(message)); }

void ServerCall::Write(const grpc::ByteBuffer& encoded) {
  CHECK(!is_ending_ && !is_writing_);
  is_writing_ = true;
  wire_.Write(encoded, Tag(written_));
}

void ServerCall::OnWritten(bool ok) {
  --under_way_;
  is_writing_ = false;
  if (is_ending_) return GoIfDone();
  if (ok) return handler_->OnWritten();
  // The caller has gone. "Done" will say so too, but perhaps in a later turn.
  is_ending_ = true;
}

void ServerCall::End(const grpc::Status& status) {
  if (std::exchange(is_ending_, true)) return;
  SetBusy(false);
  wire_.Finish(status, Tag(finished_));
}

void ServerCall::Fail(const Failure& failure) {
  if (method_ != nullptr && method_->translate != nullptr) return End(ToGrpc(method_->translate(failure)));
  context_.AddTrailingMetadata(kErrorDetailKey, failure.ToDetail().SerializeAsString());
  End(ToGrpc(failure));
}

void ServerCall::WriteAndEnd(const Message& message) {
  if (!is_ending_) WriteAndEnd(BytesOf(message));
}

void ServerCall::WriteAndEnd(const grpc::ByteBuffer& encoded) {
  if (std::exchange(is_ending_, true)) return;
  CHECK(!is_writing_);
  SetBusy(false);
  wire_.WriteAndFinish(encoded, grpc::WriteOptions(), grpc::Status::OK, Tag(finished_));
}

}  // namespace decree::rpc
