#include "rpc/api/native/kv_api.h"

#include <algorithm>
#include <type_traits>
#include <utility>

#include "rpc/common/channel_arguments.h"
#include "rpc/common/pipelined_methods.h"
#include "rpc/transport/streamed_call.h"
#include "rpc/transport/unary_call.h"

namespace decree::rpc {
namespace {

template <typename Request>
constexpr bool kWritesValues =
    std::is_same_v<Request, v1::PutRequest> || std::is_same_v<Request, v1::PutIfAbsentRequest> ||
    std::is_same_v<Request, v1::CompareAndSwapRequest> || std::is_same_v<Request, v1::AppendRequest> ||
    std::is_same_v<Request, v1::TxnRequest>;

Method KvMethod(const char* name, Access access, int fields_max = kRequestFieldsMax) {
  return {.path = StrCat("/decree.v1.KV/", name),
          .access = access,
          .request_bytes_max = kClientMessageBytesMax,
          .request_fields_max = fields_max};
}

}  // namespace

KvApi::KvApi(EventLoop& loop, Methods& methods, KvService& service, Admission& admission, Budget& answers)
    : service_(service),
      admission_(admission),
      pipelines_(loop, admission, answers, methods,
                 [this](const auto& pipeline, PipelineService::Timing timing, v1::PipelinedRequest& wire,
                        Admission::Place place) { OnPipelined(pipeline, timing, wire, std::move(place)); }) {
  Offer<v1::GetRequest, v1::GetResponse>(methods, KvMethod("Get", Access::kRead));
  Offer<v1::RangeRequest, v1::RangeResponse>(methods, KvMethod("Range", Access::kRead));
  Offer<v1::HistoryRequest, v1::HistoryResponse>(methods, KvMethod("History", Access::kRead));
  Offer<v1::PutRequest, v1::PutResponse>(methods, KvMethod("Put", Access::kWrite));
  Offer<v1::DeleteRequest, v1::DeleteResponse>(methods, KvMethod("Delete", Access::kWrite));
  Offer<v1::CompareAndSwapRequest, v1::CompareAndSwapResponse>(methods, KvMethod("CompareAndSwap", Access::kWrite));
  Offer<v1::CompareAndDeleteRequest, v1::CompareAndDeleteResponse>(methods,
                                                                   KvMethod("CompareAndDelete", Access::kWrite));
  Offer<v1::DeleteRangeRequest, v1::DeleteRangeResponse>(methods, KvMethod("DeleteRange", Access::kWrite));
  Offer<v1::PutIfAbsentRequest, v1::PutIfAbsentResponse>(methods, KvMethod("PutIfAbsent", Access::kWrite));
  Offer<v1::AddRequest, v1::CounterResponse>(methods, KvMethod("Add", Access::kWrite));
  Offer<v1::MaxRequest, v1::CounterResponse>(methods, KvMethod("Max", Access::kWrite));
  Offer<v1::MinRequest, v1::CounterResponse>(methods, KvMethod("Min", Access::kWrite));
  Offer<v1::AppendRequest, v1::AppendResponse>(methods, KvMethod("Append", Access::kWrite));
  Offer<v1::TxnRequest, v1::TxnResponse>(methods, KvMethod("Txn", Access::kWrite, kTransactionFieldsMax));
  Offer<v1::OpenSessionRequest, v1::OpenSessionResponse>(methods, KvMethod("OpenSession", Access::kWrite));
  Offer<v1::CloseSessionRequest, v1::CloseSessionResponse>(methods, KvMethod("CloseSession", Access::kWrite));
  Offer<v1::OutcomeRequest, v1::OutcomeResponse>(methods, KvMethod("Outcome", Access::kWrite));
  Offer<v1::CompactRequest, v1::CompactResponse>(methods, KvMethod("Compact", Access::kAdmin));
  OfferStreamRange(methods, answers);
}

template <typename Request, typename Response>
void KvApi::Offer(Methods& methods, Method method) {
  UnaryReading::Screen screen;
  if constexpr (kWritesValues<Request>) {
    // Reading a large write costs nearly as much as executing it, so overload must reject it first. Each connection may
    // still have one in progress.
    screen = [this](const Callers::Connection& connection) {
      const bool is_surplus = connection.expected_size() == Budget::Size::kLarge && connection.HasRequestUnderWay();
      return is_surplus ? service_.ShedUnread() : std::nullopt;
    };
  }
  OfferUnary<Request, Response>(
      methods, method, &admission_, [this](CallPtr<Request, Response> call) { service_.Serve(std::move(call)); },
      std::move(screen));
  if constexpr (kIsPipelined<Request>) {
    constexpr size_t kCase = PipelinedMethodOf<Request>::kRequestCase;
    pipelined_metrics_.resize(std::max(pipelined_metrics_.size(), kCase + 1));
    pipelined_metrics_[kCase] = methods.Find(method.path)->metrics;
  }
}

void KvApi::OfferStreamRange(Methods& methods, Budget& answers) {
  OfferStreamed<v1::RangeRequest, v1::RangeResponse>(
      methods, KvMethod("StreamRange", Access::kRead), admission_, answers, [this](const auto& call) {
        service_.Serve(call, [&streamed = *call](auto then) { streamed.SendPart(std::move(then)); });
      });
}

void KvApi::OnPipelined(const std::shared_ptr<PipelineService::Pipeline>& pipeline, PipelineService::Timing timing,
                        v1::PipelinedRequest& wire, Admission::Place place) {
  UnmarkGuarded(wire);
  const bool is_known = VisitPipelined(wire, [&](auto method) {
    using Request = typename decltype(method)::Request;
    using Response = typename decltype(method)::Response;
    service_.Serve(CallPtr<Request, Response>(std::make_shared<PipelinedCall<Request, Response>>(
        pipeline, wire.id(), timing, method.In(wire), std::move(place), *pipelined_metrics_[method.kRequestCase])));
  });
  if (is_known) return;
  PipelineService::Refuse(*pipeline, wire.id(),
                          NotExecuted(absl::StatusCode::kUnimplemented,
                                      "the pipelined request is empty, or of a kind that this version does not know"));
}

void KvApi::ClosePipelines() {
  pipelines_.Close([this] { return service_.ShutdownError(); });
}

}  // namespace decree::rpc
