#pragma once
// Maps the fields of a pipeline's messages to methods. Client and server both use this, and it stands nowhere else.

#include <tuple>
#include <type_traits>

#include "decree/v1/kv.pb.h"

namespace decree::rpc {

template <typename RequestType, typename ResponseType, auto kRequestField, auto kResponseField,
          v1::PipelinedRequest::RequestCase kRequest, v1::PipelinedResponse::ResponseCase kResponse>
struct PipelinedMethod {
  using Request = RequestType;
  using Response = ResponseType;
  static constexpr v1::PipelinedRequest::RequestCase kRequestCase = kRequest;
  static bool IsIn(const v1::PipelinedRequest& wire) { return wire.request_case() == kRequest; }
  static bool IsIn(const v1::PipelinedResponse& wire) { return wire.response_case() == kResponse; }
  static Request& In(v1::PipelinedRequest& wire) { return *(wire.*kRequestField)(); }
  static Response& In(v1::PipelinedResponse& wire) { return *(wire.*kResponseField)(); }
};

using PipelinedMethods = std::tuple<
    PipelinedMethod<v1::PutRequest, v1::PutResponse, &v1::PipelinedRequest::mutable_put,
                    &v1::PipelinedResponse::mutable_put, v1::PipelinedRequest::kPut, v1::PipelinedResponse::kPut>,
    PipelinedMethod<v1::GetRequest, v1::GetResponse, &v1::PipelinedRequest::mutable_get,
                    &v1::PipelinedResponse::mutable_get, v1::PipelinedRequest::kGet, v1::PipelinedResponse::kGet>,
    PipelinedMethod<v1::DeleteRequest, v1::DeleteResponse, &v1::PipelinedRequest::mutable_delete_,
                    &v1::PipelinedResponse::mutable_delete_, v1::PipelinedRequest::kDelete,
                    v1::PipelinedResponse::kDelete>,
    PipelinedMethod<v1::CompareAndSwapRequest, v1::CompareAndSwapResponse,
                    &v1::PipelinedRequest::mutable_compare_and_swap, &v1::PipelinedResponse::mutable_compare_and_swap,
                    v1::PipelinedRequest::kCompareAndSwap, v1::PipelinedResponse::kCompareAndSwap>,
    PipelinedMethod<v1::RangeRequest, v1::RangeResponse, &v1::PipelinedRequest::mutable_range,
                    &v1::PipelinedResponse::mutable_range, v1::PipelinedRequest::kRange, v1::PipelinedResponse::kRange>,
    PipelinedMethod<v1::CompareAndDeleteRequest, v1::CompareAndDeleteResponse,
                    &v1::PipelinedRequest::mutable_compare_and_delete,
                    &v1::PipelinedResponse::mutable_compare_and_delete, v1::PipelinedRequest::kCompareAndDelete,
                    v1::PipelinedResponse::kCompareAndDelete>,
    PipelinedMethod<v1::DeleteRangeRequest, v1::DeleteRangeResponse, &v1::PipelinedRequest::mutable_delete_range,
                    &v1::PipelinedResponse::mutable_delete_range, v1::PipelinedRequest::kDeleteRange,
                    v1::PipelinedResponse::kDeleteRange>,
    PipelinedMethod<v1::PutIfAbsentRequest, v1::PutIfAbsentResponse, &v1::PipelinedRequest::mutable_put_if_absent,
                    &v1::PipelinedResponse::mutable_put_if_absent, v1::PipelinedRequest::kPutIfAbsent,
                    v1::PipelinedResponse::kPutIfAbsent>,
    PipelinedMethod<v1::AddRequest, v1::CounterResponse, &v1::PipelinedRequest::mutable_add,
                    &v1::PipelinedResponse::mutable_add, v1::PipelinedRequest::kAdd, v1::PipelinedResponse::kAdd>,
    PipelinedMethod<v1::MaxRequest, v1::CounterResponse, &v1::PipelinedRequest::mutable_max,
                    &v1::PipelinedResponse::mutable_max, v1::PipelinedRequest::kMax, v1::PipelinedResponse::kMax>,
    PipelinedMethod<v1::MinRequest, v1::CounterResponse, &v1::PipelinedRequest::mutable_min,
                    &v1::PipelinedResponse::mutable_min, v1::PipelinedRequest::kMin, v1::PipelinedResponse::kMin>,
    PipelinedMethod<v1::AppendRequest, v1::AppendResponse, &v1::PipelinedRequest::mutable_append,
                    &v1::PipelinedResponse::mutable_append, v1::PipelinedRequest::kAppend,
                    v1::PipelinedResponse::kAppend>,
    PipelinedMethod<v1::TxnRequest, v1::TxnResponse, &v1::PipelinedRequest::mutable_txn,
                    &v1::PipelinedResponse::mutable_txn, v1::PipelinedRequest::kTxn, v1::PipelinedResponse::kTxn>,
    PipelinedMethod<v1::HistoryRequest, v1::HistoryResponse, &v1::PipelinedRequest::mutable_history,
                    &v1::PipelinedResponse::mutable_history, v1::PipelinedRequest::kHistory,
                    v1::PipelinedResponse::kHistory>>;

namespace internal {

template <typename Request, typename... Methods>
constexpr auto FindPipelined(const std::tuple<Methods...>*) {
  return std::tuple_cat(
      std::conditional_t<std::is_same_v<Request, typename Methods::Request>, std::tuple<Methods>, std::tuple<>>()...);
}
template <typename Request>
using FoundPipelined = decltype(FindPipelined<Request>(static_cast<const PipelinedMethods*>(nullptr)));

}  // namespace internal

// Whether requests of this type may travel in pipelines, and by which method.
template <typename Request>
inline constexpr bool kIsPipelined = std::tuple_size_v<internal::FoundPipelined<Request>> == 1;
template <typename Request>
using PipelinedMethodOf = std::tuple_element_t<0, internal::FoundPipelined<Request>>;

// Moves a guarded request to the field that older nodes refuse, where there is one.
inline void MarkGuarded(v1::PipelinedRequest& wire) {
  if (wire.put().header().has_guard()) wire.set_allocated_guarded_put(wire.release_put());
  if (wire.delete_().header().has_guard()) wire.set_allocated_guarded_delete(wire.release_delete_());
  if (wire.compare_and_swap().header().has_guard()) {
    wire.set_allocated_guarded_compare_and_swap(wire.release_compare_and_swap());
  }
}
// Moves it back.
inline void UnmarkGuarded(v1::PipelinedRequest& wire) {
  if (wire.has_guarded_put()) wire.set_allocated_put(wire.release_guarded_put());
  if (wire.has_guarded_delete()) wire.set_allocated_delete_(wire.release_guarded_delete());
  if (wire.has_guarded_compare_and_swap()) wire.set_allocated_compare_and_swap(wire.release_guarded_compare_and_swap());
}

// Calls `serve` with an empty struct, the method of the request that the message holds. False if it holds no known
// request.
template <typename Serve>
bool VisitPipelined(const v1::PipelinedRequest& wire, const Serve& serve) {
  return std::apply([&](auto... methods) { return ((methods.IsIn(wire) && (serve(methods), true)) || ...); },
                    PipelinedMethods());
}

}  // namespace decree::rpc
