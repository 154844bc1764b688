#include "rpc/cli/mirror/etcd_source.h"

#include <thread>

#include <grpcpp/create_channel.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/impl/codegen/proto_utils.h>
#include <grpcpp/resource_quota.h>
#include <grpcpp/security/credentials.h>

#include "absl/strings/ascii.h"
#include "absl/strings/strip.h"
#include "etcd/auth.pb.h"
#include "rpc/cli/interruption.h"
#include "rpc/cli/line_format.h"
#include "rpc/common/grpc_status.h"
#include "rpc/common/tls_files.h"

namespace decree::rpc::cli {
namespace {

using WallClock = std::chrono::system_clock;
using Message = google::protobuf::Message;

// gRPC checks a message's size only when all of it has arrived, but cancels a call that exceeds this.
constexpr size_t kCallMemoryBytesMax = 64 << 20;

// 0 if the response has no header.
uint64_t ClusterIdOf(const Message& response) {
  const google::protobuf::FieldDescriptor* const field = response.GetDescriptor()->FindFieldByName("header");
  if (field == nullptr || field->message_type() != etcdserverpb::ResponseHeader::descriptor()) return 0;
  return static_cast<const etcdserverpb::ResponseHeader&>(response.GetReflection()->GetMessage(response, field))
      .cluster_id();
}

// Runs one stream on the caller's thread.
class EtcdWatchStream {
 public:
  EtcdWatchStream(const std::shared_ptr<grpc::Channel>& channel, const std::string& token, Duration timeout)
      : timeout_(timeout) {
    if (!token.empty()) context_.AddMetadata("token", token);
    // A member that has lost its cluster would stay silent.
    context_.AddMetadata("hasleader", "true");
    call_ = grpc::TemplatedGenericStub<etcdserverpb::WatchRequest, etcdserverpb::WatchResponse>(channel).PrepareCall(
        &context_, "/etcdserverpb.Watch/Watch", &queue_);
    call_->StartCall(&is_writing_);
  }
  ~EtcdWatchStream() {
    context_.TryCancel();
    queue_.Shutdown();
    void* tag = nullptr;
    for (bool ok = false; queue_.Next(&tag, &ok);) continue;
  }
  EtcdWatchStream(const EtcdWatchStream&) = delete;
  EtcdWatchStream& operator=(const EtcdWatchStream&) = delete;

  bool Write(const etcdserverpb::WatchRequest& request) {
    if (!Await(is_writing_, timeout_) || is_broken_) return false;
    is_writing_ = true;
    call_->Write(request, &is_writing_);
    return Await(is_writing_, timeout_) && !is_broken_;
  }

  StatusOr<std::optional<etcdserverpb::WatchResponse>> Read(Duration wait) {
    if (!is_broken_ && !std::exchange(expects_response_, true)) {
      is_reading_ = true;
      call_->Read(&response_, &is_reading_);
    }
    if (!Await(is_reading_, wait)) return std::nullopt;
    if (is_broken_) return absl::UnavailableError("etcd: the watch has ended");
    expects_response_ = false;
    return std::move(response_);
  }

 private:
  // Each operation's tag is its flag.
  bool Await(const bool& is_pending, Duration wait) {
    void* tag = nullptr;
    bool ok = false;
    const auto deadline = WallClock::now() + wait;
    while (is_pending && queue_.AsyncNext(&tag, &ok, deadline) == grpc::CompletionQueue::GOT_EVENT) {
      *static_cast<bool*>(tag) = false;
      is_broken_ = is_broken_ || !ok;
    }
    return !is_pending;
  }

  const Duration timeout_;
  grpc::CompletionQueue queue_;
  grpc::ClientContext context_;
  std::unique_ptr<grpc::ClientAsyncReaderWriter<etcdserverpb::WatchRequest, etcdserverpb::WatchResponse>> call_;
  etcdserverpb::WatchResponse response_;
  bool is_writing_ = true;
  bool is_reading_ = false;
  bool expects_response_ = false;
  bool is_broken_ = false;
};

class GrpcEtcdSource final : public EtcdSource {
 public:
  explicit GrpcEtcdSource(EtcdOptions options) : options_(std::move(options)) {}

  Status AddEndpoint(absl::string_view address) {
    const bool is_https = absl::ConsumePrefix(&address, "https://");
    if (absl::ConsumePrefix(&address, "http://") && !options_.tls.cacert.empty())
      return absl::InvalidArgumentError("--from-etcd: an http:// endpoint has no TLS; write https://");
    absl::ConsumeSuffix(&address, "/");
    if (address.find(':') == absl::string_view::npos || address.find('/') != absl::string_view::npos)
      return absl::InvalidArgumentError(StrCat("--from-etcd: \"", Escape(std::string(address)), "\" is not HOST:PORT"));
    if (is_https && options_.tls.cacert.empty())
      return absl::InvalidArgumentError("--from-etcd: an https:// endpoint needs --etcd-cacert");
    grpc::ChannelArguments arguments;
    arguments.SetMaxReceiveMessageSize(-1);
    arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
    arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, 1000);
    arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, 10'000);  // etcd closes connections that ping more than every 5 s
    const auto tls = ClientCredentials(options_.tls).Read();
    const auto connect = [&] {
      return grpc::CreateCustomChannel(StrCat("dns:///", address),
                                       tls != nullptr ? tls : grpc::InsecureChannelCredentials(), arguments);
    };
    watch_channels_.push_back(connect());
    arguments.SetResourceQuota(grpc::ResourceQuota().Resize(kCallMemoryBytesMax));
    channels_.push_back(connect());
    return OkStatus();
  }

  Status Watch(const etcdserverpb::WatchCreateRequest& request) override {
    watch_ = std::make_unique<EtcdWatchStream>(watch_channels_[current_], token_, options_.timeout);
    etcdserverpb::WatchRequest create;
    *create.mutable_create_request() = request;
    return Send(create);
  }

  StatusOr<std::optional<etcdserverpb::WatchResponse>> NextEvents(Duration wait) override {
    ASSIGN_OR_RETURN(std::optional<etcdserverpb::WatchResponse> response, watch_->Read(wait));
    if (response.has_value()) RETURN_IF_ERROR(CheckCluster(*response));
    return response;
  }

  Status RequestProgress() override {
    etcdserverpb::WatchRequest progress;
    progress.mutable_progress_request();
    return Send(progress);
  }

 private:
  Status CheckCluster(const Message& response) {
    const uint64_t found = ClusterIdOf(response);
    if (cluster_id_ == 0) cluster_id_ = found;
    if (found == 0 || found == cluster_id_) return OkStatus();
    return absl::FailedPreconditionError(StrCat("etcd: ", options_.endpoints[current_], " belongs to the cluster ",
                                                absl::Hex(found), ", not to ", absl::Hex(cluster_id_),
                                                "; give --from-etcd only the members of one cluster"));
  }

  Status Send(const etcdserverpb::WatchRequest& request) {
    return watch_->Write(request) ? OkStatus() : absl::UnavailableError("etcd: the watch has ended");
  }

  grpc::Status Attempt(const char* method, const Message& request, Message& response) {
    grpc::CompletionQueue queue;
    grpc::ClientContext context;
    context.set_deadline(WallClock::now() + options_.timeout / std::min<int64_t>(std::ssize(channels_), 3));
    if (!token_.empty()) context.AddMetadata("token", token_);
    grpc::Status status;
    const auto call = grpc::TemplatedGenericStub<Message, Message>(channels_[current_])
                          .PrepareUnaryCall(&context, StrCat("/etcdserverpb.", method), request, &queue);
    call->StartCall();
    call->Finish(&response, &status, &status);
    queue.Shutdown();
    void* tag = nullptr;
    for (bool ok = false; queue.Next(&tag, &ok);) continue;
    return status;
  }

  grpc::Status LogIn() {
    etcdserverpb::AuthenticateRequest request;
    request.set_name(options_.user);
    request.set_password(options_.password);
    etcdserverpb::AuthenticateResponse response;
    token_.clear();
    grpc::Status status = Attempt("Auth/Authenticate", request, response);
    // An editor may have left blanks in the password file.
    absl::StripTrailingAsciiWhitespace(request.mutable_password());
    if (!status.ok() && request.password() != options_.password)
      status = Attempt("Auth/Authenticate", request, response);
    token_ = response.token();
    // That code means that authentication is off.
    is_logged_in_ = status.ok() || status.error_code() == grpc::FAILED_PRECONDITION;
    return is_logged_in_ ? grpc::Status::OK : status;
  }

  Status Invoke(const char* method, const Message& request, Message& response) override {
    const auto deadline = std::chrono::steady_clock::now() + options_.timeout;
    while (InterruptedBy() == 0) {
      const bool logs_in = !options_.user.empty() && !is_logged_in_;
      grpc::Status status = logs_in ? LogIn() : grpc::Status::OK;
      if (status.ok()) status = Attempt(method, request, response);
      if (status.ok()) return CheckCluster(response);
      const grpc::StatusCode code = status.error_code();
      // etcd rejects an outdated token with any of these codes.
      if (!logs_in && !options_.user.empty() &&
          (code == grpc::UNAUTHENTICATED || code == grpc::INVALID_ARGUMENT || code == grpc::UNKNOWN)) {
        is_logged_in_ = false;
        continue;
      }
      const bool may_pass = code == grpc::UNAVAILABLE || code == grpc::DEADLINE_EXCEEDED;
      if (!may_pass || std::chrono::steady_clock::now() >= deadline) return Explain(status, may_pass);
      current_ = (current_ + 1) % channels_.size();
      std::this_thread::sleep_for(Milliseconds(100));
    }
    return absl::CancelledError("interrupted");
  }

  Status Explain(const grpc::Status& status, bool may_pass) const {
    const std::string reason = Escape(ReasonOf(status));
    if (may_pass) {
      return absl::UnavailableError(
          StrCat("etcd: ", options_.endpoints[current_], ": ", reason,
                 "; check that this is etcd's client port, and with TLS --etcd-cacert and --etcd-cert"));
    }
    const bool is_denied = status.error_code() == grpc::PERMISSION_DENIED ||
                           status.error_code() == grpc::INVALID_ARGUMENT ||
                           status.error_code() == grpc::UNAUTHENTICATED;
    if (!is_denied) return {static_cast<absl::StatusCode>(status.error_code()), "etcd: " + reason};
    return absl::PermissionDeniedError(StrCat("etcd: ", reason, "; check --etcd-user, its password and its rights"));
  }

  const EtcdOptions options_;
  std::vector<std::shared_ptr<grpc::Channel>> channels_;
  std::vector<std::shared_ptr<grpc::Channel>> watch_channels_;  // A revision's events have no size limit.
  uint64_t cluster_id_ = 0;
  size_t current_ = 0;
  std::string token_;
  bool is_logged_in_ = false;
  std::unique_ptr<EtcdWatchStream> watch_;
};

}  // namespace

StatusOr<std::unique_ptr<EtcdSource>> EtcdSource::Create(const EtcdOptions& options) {
  if (const Status usable = CheckTlsFiles(options.tls); !usable.ok())
    return absl::InvalidArgumentError(StrCat("--etcd-", usable.message()));
  if (options.endpoints.empty()) return absl::InvalidArgumentError("--from-etcd: give at least one HOST:PORT");
  auto source = std::make_unique<GrpcEtcdSource>(options);
  for (const std::string& endpoint : options.endpoints) RETURN_IF_ERROR(source->AddEndpoint(endpoint));
  return source;
}

}  // namespace decree::rpc::cli
