#include "rpc/api/standard/health_service.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "rpc/common/printable.h"
#include "rpc/transport/unary_call.h"

namespace decree::rpc {
namespace {

constexpr std::string_view kKvService = "decree.v1.KV";
constexpr std::array<std::string_view, 4> kServices = {"", kKvService, "decree.v1.Admin", "decree.v1.Peer"};

}  // namespace

// A client that watches a service's status.
class HealthService::Watch final : public Stream<Request, Response> {
 public:
  Watch(HealthService& owner, std::unique_ptr<ServerCall> call)
      : Stream(owner.watches_, std::move(call)), owner_(owner) {}

 private:
  void OnMessage() override {
    if (has_asked_) return Fail(NotExecuted(absl::StatusCode::kInvalidArgument, "a health watch takes one request"));
    if (!Take(request_)) return;
    has_asked_ = true;
    Flush();
    // gRPC would hold whatever follows for as long as nobody reads it.
    Read();
  }
  void OnHalfClosed() override {
    if (!has_asked_) Fail(wire().Unreadable());
  }
  // Sends the status if it has changed.
  void OnDrained() override {
    if (!has_asked_) return;
    const Response::ServingStatus status = owner_.ServingStatusOf(request_.service());
    if (std::exchange(told_, status) == status) return;
    Response response;
    response.set_status(status);
    Send(response);
  }

  HealthService& owner_;
  bool has_asked_ = false;
  Request request_;
  Response::ServingStatus told_ = Response::UNKNOWN;
};

HealthService::HealthService(Methods& methods, Budget& answers) : watches_(answers) {
  OfferUnary<Request, Response>(methods, {.path = "/grpc.health.v1.Health/Check", .access = Access::kPublic}, nullptr,
                                [this](const auto& call) { OnCheck(*call); });
  methods.Add<Request, Response>(
      {.path = "/grpc.health.v1.Health/Watch", .access = Access::kPublic, .is_long_lived = true},
      [this](std::unique_ptr<ServerCall> call) { std::make_shared<Watch>(*this, std::move(call))->Begin(); });
}

void HealthService::SetReady(bool is_ready) {
  if (std::exchange(is_ready_, is_ready) != is_ready) watches_.FlushAll();
}

void HealthService::SetNotServing() {
  if (std::exchange(is_serving_, false)) watches_.FlushAll();
}

void HealthService::Close() {
  SetNotServing();
  watches_.Shutdown([] { return AskAnother("the node is shutting down"); });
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
    return call.Fail(NotExecuted(absl::StatusCode::kNotFound,
                                 StrCat("no service \"", Printable(call.request().service(), kNameBytesMax), "\"")));
  }
  call.response().set_status(status);
  call.Finish();
}

}  // namespace decree::rpc
