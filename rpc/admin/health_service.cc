#include "rpc/admin/health_service.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "rpc/loop/request_bytes.h"
#include "rpc/loop/unary_call.h"
#include "rpc/printable.h"

namespace decree::rpc {
namespace {

constexpr std::string_view kKvService = "decree.v1.KV";
constexpr std::array<std::string_view, 4> kServices = {"", kKvService, "decree.v1.Admin", "decree.v1.Peer"};

}  // namespace

// A client that watches a service's status.
class HealthService::Watch final : public ServerCall::Handler, public std::enable_shared_from_this<Watch> {
 public:
  Watch(HealthService& owner, std::unique_ptr<ServerCall> call) : owner_(owner), call_(std::move(call)) {}

  void Begin() {
    call_->Begin(shared_from_this());
    call_->Read();
  }
  // Sends the status if it has changed. Ends the watch if there will be no other.
  void Tell() {
    if (call_->is_writing() || call_->is_ending()) return;
    const Response::ServingStatus status = has_asked_ ? owner_.ServingStatusOf(request_.service()) : told_;
    if (status == told_) {
      if (owner_.is_closing_) call_->End(grpc::Status(grpc::StatusCode::UNAVAILABLE, "the node is shutting down"));
      return;
    }
    told_ = status;
    Response response;
    response.set_status(status);
    call_->Write(response);
  }

 private:
  void OnMessage() override {
    const bool is_first = !std::exchange(has_asked_, true);
    if (!is_first || !call_->TakeRequest(request_, kSmallRequestBytes)) return Refuse();
    Tell();
    // gRPC would hold whatever follows for as long as nobody reads it.
    if (!call_->is_ending()) call_->Read();
  }
  void OnHalfClosed() override {
    if (!has_asked_) Refuse();
  }
  void Refuse() {
    call_->End(grpc::Status(grpc::StatusCode::INVALID_ARGUMENT,
                            UnreadableRequest(request_.GetTypeName(), kSmallRequestBytes)));
  }
  void OnWritten() override { Tell(); }
  void OnGone() override { owner_.watches_.erase(shared_from_this()); }

  HealthService& owner_;
  const std::unique_ptr<ServerCall> call_;
  bool has_asked_ = false;
  Request request_;
  Response::ServingStatus told_ = Response::UNKNOWN;
};

HealthService::HealthService(Methods& methods) {
  OfferUnary<Request, Response>(methods, "/grpc.health.v1.Health/Check", nullptr,
                                [this](const auto& call) { OnCheck(*call); });
  methods.Add("/grpc.health.v1.Health/Watch", [this](std::unique_ptr<ServerCall> call) { OnWatch(std::move(call)); });
}

HealthService::~HealthService() = default;

void HealthService::SetReady(bool is_ready) {
  if (std::exchange(is_ready_, is_ready) == is_ready) return;
  for (const auto& watch : watches_) watch->Tell();
}

void HealthService::SetNotServing() {
  is_serving_ = false;
  for (const auto& watch : watches_) watch->Tell();
}

void HealthService::Close() {
  is_closing_ = true;
  SetNotServing();
}

HealthService::Response::ServingStatus HealthService::ServingStatusOf(const std::string& service) const {
  if (std::find(kServices.begin(), kServices.end(), service) == kServices.end()) {
    return Response::SERVICE_UNKNOWN;
  }
  return is_serving_ && (is_ready_ || service != kKvService) ? Response::SERVING : Response::NOT_SERVING;
}

void HealthService::OnCheck(Call<Request, Response>& call) {
  const Response::ServingStatus status = ServingStatusOf(call.request().service());
  if (status == Response::SERVICE_UNKNOWN) {
    return call.Fail(NotExecuted(grpc::StatusCode::NOT_FOUND,
                                 StrCat("no service \"", Printable(call.request().service(), kNameBytesMax), "\"")));
  }
  call.response().set_status(status);
  call.Finish();
}

void HealthService::OnWatch(std::unique_ptr<ServerCall> call) {
  (*watches_.insert(std::make_shared<Watch>(*this, std::move(call))).first)->Begin();
}

}  // namespace decree::rpc
