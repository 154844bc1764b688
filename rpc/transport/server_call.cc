#include "rpc/transport/server_call.h"

#include <optional>
#include <utility>
#include <vector>

#include <glog/logging.h>
#include <grpc/grpc_security_constants.h>
#include <grpcpp/impl/codegen/proto_utils.h>

#include "rpc/common/grpc_status.h"
#include "rpc/transport/request_bytes.h"
#include "rpc/transport/standard_details.h"

namespace decree::rpc {
namespace {

using google::protobuf::Message;

// Shorter messages are parsed without counting, because their fields cannot take too much memory.
constexpr size_t kManyBytes = 256 << 10;

}  // namespace

// ---- Its life ----

ServerCall::ServerCall(Front& front, std::unique_ptr<GrpcCall> wire, const Method* method, bool is_read_early)
    : front_(front), loop_(front.loop()), wire_(std::move(wire)), method_(method), is_receiving_(is_read_early) {
  wire_->Bind(*this, method);
}

ServerCall::~ServerCall() {
  CHECK(is_gone_) << "a call is destroyed before it is gone";
  CHECK(!is_delivery_deferred_);
  if (connection_ != nullptr) connection_->OnCallGone(state_, loop_.RoughlyNow());
  front_.Run([wire = std::move(wire_)] {});  // Releasing gRPC's call is expensive.
}

void ServerCall::SetConnection(std::shared_ptr<Callers::Connection> connection) {
  connection_ = std::move(connection);
  connection_->OnCall(state_, loop_.RoughlyNow());
}

void ServerCall::SetBusy(bool is_busy) {
  is_busy ? connection_->OnBusy(state_) : connection_->OnIdle(state_, loop_.RoughlyNow());
}

std::string ServerCall::CallerCertificate() const { return wire_->AuthProperty(GRPC_X509_PEM_CERT_PROPERTY_NAME); }

const CertificateHolder& ServerCall::Holder() const {
  ConnectionUse::Certificate& known = connection_->certificate();
  if (const std::string pem = CallerCertificate(); pem != known.pem) known = {.pem = pem, .holder = HolderOf(pem)};
  return known.holder;
}

bool ServerCall::HasExpiredCertificate() const {
  bool& was_valid = connection_->certificate().was_valid;
  if (!was_valid) was_valid = std::time(nullptr) <= Holder().expiry;
  return !was_valid;
}

const CallerIdentity& ServerCall::Identity() const {
  if (identity_.has_value()) return *identity_;
  const bool is_gateway = wire_->is_from_gateway();
  return identity_.emplace(CallerIdentity{.user = is_gateway ? wire_->Metadata(kGatewayUserKey) : Holder().user,
                                          .token = wire_->Metadata(is_gateway ? kGatewayTokenKey : "token"),
                                          .requires_leader = wire_->Metadata("hasleader") == "true",
                                          .presented_at = std::chrono::system_clock::now(),
                                          .never_retries = method_ != nullptr && method_->clients_never_retry,
                                          .read_mode = wire_->Metadata(kReadModeKey)});
}

void ServerCall::SetToken(const std::string& token) {
  CallerIdentity identity = Identity();
  identity.token = token.substr(0, kTokenBytesMax);
  identity.presented_at = std::chrono::system_clock::now();
  identity_ = std::move(identity);
}

void ServerCall::Cancel() {
  front_.Run([wire = wire_.get()] { wire->Cancel(); });
}

void ServerCall::OnGone() {
  is_ending_ = true;
  is_gone_ = true;
  if (!is_delivery_deferred_) Release();
}

void ServerCall::Release() {
  read_ahead_.clear();
  loop_.EndExpected();
  if (const std::shared_ptr<Handler> handler = std::move(handler_)) handler->OnGone();
}

// ---- Messages ----

void ServerCall::Read() {
  CHECK(!is_ending_);
  if (!read_ahead_.empty()) {
    is_delivery_deferred_ = true;
    return loop_.Defer(*this);
  }
  awaits_message_ = true;
  if (!std::exchange(is_receiving_, true)) front_.Run([wire = wire_.get()] { wire->Read(); });
}

void ServerCall::OnReceived(GrpcCall::Received received) {
  is_receiving_ = received.has_more;
  if (is_ending_) return;
  std::exchange(awaits_message_, false) ? Deliver(std::move(received)) : read_ahead_.push_back(std::move(received));
}

void ServerCall::OnEvent(bool /*ok*/) {
  is_delivery_deferred_ = false;
  if (is_gone_) return Release();
  if (is_ending_) return;
  GrpcCall::Received received = std::move(read_ahead_.front());
  read_ahead_.pop_front();
  Deliver(std::move(received));
}

void ServerCall::Deliver(GrpcCall::Received received) {
  received_ = std::move(received);
  received_.is_end ? handler_->OnHalfClosed() : handler_->OnMessage();
}

std::shared_ptr<google::protobuf::io::ZeroCopyInputStream> ServerCall::TakeStream() {
  struct Received {
    explicit Received(grpc::ByteBuffer& message) : reader(Take(message)) {}
    grpc::ByteBuffer* Take(grpc::ByteBuffer& message) {
      bytes.Swap(&message);
      return &bytes;
    }
    grpc::ByteBuffer bytes;
    grpc::ProtoBufferReader reader;
  };
  const auto received = std::make_shared<Received>(received_.payload.bytes);
  return {received, &received->reader};
}

bool ServerCall::SwapWithParsed(Message& message) {
  const std::unique_ptr<Message> parsed = TakeParsed();
  if (parsed != nullptr) message.GetReflection()->Swap(&message, parsed.get());
  return parsed != nullptr;
}

bool ServerCall::TakeMessage(Message& message) {
  if (SwapWithParsed(message)) return true;
  grpc::ByteBuffer& bytes = received_.payload.bytes;
  if (received_.bytes > kManyBytes) {
    grpc::ProtoBufferReader reader(&bytes);
    if (!HasFieldsWithin(method_->request_fields_max, *message.GetDescriptor(), reader)) return false;
  }
  return grpc::SerializationTraits<Message>::Deserialize(&bytes, &message).ok();
}

bool ServerCall::TakeRequest(Message& request) {
  if (SwapWithParsed(request)) return true;
  grpc::ByteBuffer& bytes = received_.payload.bytes;
  const bool is_valid =
      received_.bytes <= method_->request_bytes_max && ParseRequest(bytes, request, method_->request_fields_max);
  bytes.Clear();
  return is_valid;
}

Failure ServerCall::Unreadable() const {
  return NotExecuted(absl::StatusCode::kInvalidArgument,
                     StrCat("the message is not a valid ", method_->request_type->full_name(), " of at most ",
                            method_->request_fields_max, " fields and ", method_->request_bytes_max, " bytes",
                            method_->request_fields_max > kRequestFieldsMax ? ", or it is nested far too deeply" : ""));
}

void ServerCall::Write(Payload message) {
  std::vector<Payload> messages;
  messages.push_back(std::move(message));
  Write(std::move(messages));
}

void ServerCall::Write(std::vector<Payload> messages) {
  CHECK(!is_ending_ && !is_writing_);
  CHECK(!messages.empty());
  is_writing_ = true;
  front_.Run([wire = wire_.get(), messages = std::move(messages)]() mutable { wire->Write(std::move(messages)); });
}

void ServerCall::OnWritten(bool ok) {
  is_writing_ = false;
  if (is_ending_) return;
  if (ok) return handler_->OnWritten();
  // The caller has gone. "Done" will say so too, but perhaps in a later turn.
  is_ending_ = true;
}

void ServerCall::End(const grpc::Status& status) { Finish(status, std::nullopt); }

void ServerCall::Fail(const Failure& failure) {
  if (is_ending_) return;
  if (method_ != nullptr && method_->translate != nullptr)
    return Finish(ToGrpc(method_->translate(failure)), std::nullopt);
  Finish({static_cast<grpc::StatusCode>(failure.code), failure.text, StandardDetails(failure)},
         failure.ToDetail().SerializeAsString());
}

void ServerCall::Finish(grpc::Status status, std::optional<std::string> detail) {
  if (std::exchange(is_ending_, true)) return;
  SetBusy(false);
  front_.Run(
      [wire = wire_.get(), status = std::move(status), detail = std::move(detail)] { wire->Finish(status, detail); });
}

void ServerCall::WriteAndEnd(Payload message) {
  if (std::exchange(is_ending_, true)) return;
  CHECK(!is_writing_);
  SetBusy(false);
  front_.Run(
      [wire = wire_.get(), message = std::move(message)]() mutable { wire->WriteAndFinish(std::move(message)); });
}

}  // namespace decree::rpc
