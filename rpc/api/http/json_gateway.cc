#include "rpc/api/http/json_gateway.h"

#include <array>
#include <deque>
#include <utility>

#include <google/protobuf/util/json_util.h>
#include <grpcpp/channel.h>
#include <grpcpp/impl/codegen/proto_utils.h>
#include <nlohmann/json.hpp>

#include "absl/strings/escaping.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "rpc/api/etcd/version.h"
#include "rpc/api/http/json_body.h"
#include "rpc/common/printable.h"

namespace decree::rpc {
namespace {

// The conversion of a response delays probes, so its size is limited.
constexpr size_t kGatewayResponseBytesMax = 16 << 20;
constexpr size_t kUnconvertedBytesMax = 48 << 20;

HttpPart ErrorPart(const grpc::Status& status, bool is_streaming = false) {
  // By gRPC code.
  constexpr std::array<unsigned, 17> kStatuses = {200, 499, 500, 400, 504, 404, 409, 403, 429,
                                                  400, 409, 400, 501, 500, 503, 500, 401};
  const int code = status.error_code();
  nlohmann::json body{{"code", code}, {"message", status.error_message()}};
  if (is_streaming) {
    body["grpc_code"] = code;
    body["http_code"] = kStatuses.at(code);
    body = nlohmann::json{{"error", body}};
  } else {
    body["error"] = status.error_message();
  }
  return {.status = kStatuses.at(code),
          .body = body.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) + '\n'};
}

}  // namespace

// Writes proceed in the event loop. Reads alternate between it and the HTTP server's thread.
class JsonGateway::Exchange final : public HttpExchange, public std::enable_shared_from_this<Exchange> {
 public:
  Exchange(JsonGateway& gateway, Route route, std::deque<std::string> requests, Deliver deliver)
      : gateway_(gateway), route_(route), requests_(std::move(requests)), deliver_(std::move(deliver)) {}
  ~Exchange() override { gateway_.unconverted_bytes_ -= counted_bytes_; }

  void Start(const HttpRequest& request) {
    context_.AddMetadata(kGatewayCallerKey, request.caller);
    context_.AddMetadata(kGatewayUserKey, request.user);
    context_.AddMetadata(kGatewayTokenKey,
                         std::string(absl::StripPrefix(request.authorization, "Bearer ").substr(0, kTokenBytesMax)));
    if (request.requires_leader) context_.AddMetadata("hasleader", "true");
    // gRPC aborts on metadata that is not printable ASCII.
    if (!request.read_mode.empty())
      context_.AddMetadata(kReadModeKey, absl::CHexEscape(request.read_mode.substr(0, 64)));
    call_ = gateway_.stub_.PrepareCall(&context_, route_.method->path, gateway_.loop_.queue());
    call_->StartCall(Then(&Exchange::OnStarted));
  }

  void Continue() override { call_->Read(&response_, Then(&Exchange::OnRead)); }
  void Cancel() override { context_.TryCancel(); }

 private:
  // Keeps the exchange alive for one operation.
  struct Step final : Event {
    Step(std::shared_ptr<Exchange> owner, void (Exchange::*next)(bool)) : exchange(std::move(owner)), then(next) {}
    void OnEvent(bool ok) override {
      const std::unique_ptr<Step> self(this);
      (exchange.get()->*then)(ok);
    }
    std::shared_ptr<Exchange> exchange;
    void (Exchange::*then)(bool);
  };
  void* Then(void (Exchange::*next)(bool)) { return gateway_.loop_.Tag(*new Step(shared_from_this(), next)); }

  void OnStarted(bool ok) {
    WriteNext(ok);
    Continue();
  }

  void WriteNext(bool ok) {
    if (!ok || requests_.empty()) return;
    const grpc::Slice bytes(requests_.front());
    const grpc::ByteBuffer message(&bytes, 1);
    requests_.pop_front();
    grpc::WriteOptions options;
    if (requests_.empty()) options.set_last_message();
    call_->Write(message, options, Then(&Exchange::WriteNext));
  }

  void OnRead(bool ok) {
    if (!ok) return call_->Finish(&status_, Then(&Exchange::OnFinished));
    counted_bytes_ = response_.Length();
    const bool is_busy = (gateway_.unconverted_bytes_ += counted_bytes_) > kUnconvertedBytesMax;
    if (counted_bytes_ > kGatewayResponseBytesMax) {
      return Abandon(
          {grpc::RESOURCE_EXHAUSTED, "the response exceeds the JSON gateway's 16 MiB; set a limit, or use gRPC"});
    }
    // The request has been executed, so the error must leave its outcome open.
    if (is_busy && Budget::SizeOf(counted_bytes_) == Budget::Size::kLarge)
      return Abandon({grpc::UNAVAILABLE, "etcdserver: request timed out"});
    deliver_([self = shared_from_this()] { return self->Render(); });
  }

  void Abandon(const grpc::Status& status) {
    Cancel();
    status_ = status;
    OnFinished(true);
  }

  void OnFinished(bool /*ok*/) {
    deliver_([status = status_, is_streaming = route_.is_streaming] {
      return status.ok() ? HttpPart() : ErrorPart(status, is_streaming);
    });
  }

  HttpPart Render() {
    const auto message = NewMessage(route_.method->response_type);
    CHECK(grpc::SerializationTraits<google::protobuf::Message>::Deserialize(&response_, message.get()).ok());
    gateway_.unconverted_bytes_ -= std::exchange(counted_bytes_, 0);
    google::protobuf::util::JsonPrintOptions options;
    options.preserve_proto_field_names = true;
    std::string json;
    CHECK(google::protobuf::util::MessageToJsonString(*message, &json, options).ok());
    if (!route_.is_streaming) return {.body = std::move(json)};
    return {.body = StrCat(R"({"result":)", json, "}\n"), .is_last = false};
  }

  JsonGateway& gateway_;
  const Route route_;
  std::deque<std::string> requests_;
  const Deliver deliver_;
  grpc::ClientContext context_;
  std::unique_ptr<grpc::GenericClientAsyncReaderWriter> call_;
  grpc::ByteBuffer response_;
  size_t counted_bytes_ = 0;
  grpc::Status status_;
};

JsonGateway::JsonGateway(EventLoop& loop, const Methods& methods, std::shared_ptr<grpc::Channel> channel)
    : loop_(loop), stub_(std::move(channel)) {
  for (const auto& [name, method] : methods.entries()) {
    for (const std::string& path : method.http_paths) {
      const auto* const descriptor = google::protobuf::DescriptorPool::generated_pool()->FindMethodByName(
          absl::StrReplaceAll(std::string(method.label()), {{"/", "."}}));
      CHECK(descriptor != nullptr) << name;
      routes_[path] = {.method = &method, .is_streaming = descriptor->server_streaming()};
    }
  }
}

bool JsonGateway::Serves(const std::string& path) const {
  return path == "/version" || path.starts_with("/v3/") || path.starts_with("/v3beta/");
}

std::shared_ptr<HttpExchange> JsonGateway::Begin(const HttpRequest& request, Deliver deliver) {
  const auto respond = [&deliver](const HttpPart& part) {
    deliver([part] { return part; });
    return nullptr;
  };
  if (request.path == "/version") {
    const char* const version = etcd::kReportedVersion;
    return respond(
        {.body = nlohmann::json{{"etcdserver", version}, {"etcdcluster", version}, {"storage", version}}.dump()});
  }
  const auto route = routes_.find(absl::StrReplaceAll(request.path, {{"/v3beta/", "/v3/"}}));
  if (route == routes_.end()) return respond(ErrorPart({grpc::NOT_FOUND, "there is no such method"}));
  if (!request.is_post) return respond(ErrorPart({grpc::UNIMPLEMENTED, "this path takes POST only"}));
  // Otherwise any web page could write to a node that its visitor can reach.
  if (request.is_cross_site)
    return respond(ErrorPart({grpc::PERMISSION_DENIED, "requests from web pages are rejected; send no Origin header"}));
  StatusOr<std::deque<std::string>> messages = ParseJsonBody(request.body, *route->second.method->request_type);
  if (messages.ok() && messages->size() > 1 && !route->second.is_streaming)
    messages = absl::InvalidArgumentError("this method takes one message");
  if (!messages.ok())
    return respond(ErrorPart({grpc::INVALID_ARGUMENT, Printable(std::string(messages.status().message()), 400)}));
  auto exchange = std::make_shared<Exchange>(*this, route->second, *std::move(messages), std::move(deliver));
  exchange->Start(request);
  return exchange;
}

}  // namespace decree::rpc
