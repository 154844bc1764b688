// etcd's KV service.

#include <algorithm>
#include <memory>
#include <utility>

#include "rpc/api/etcd/etcd_api.h"
#include "rpc/api/etcd/range_query.h"
#include "rpc/api/etcd/txn_query.h"
#include "rpc/service/kv/answers.h"
#include "rpc/transport/streamed_call.h"

namespace decree::rpc::etcd {
namespace {

using DeleteCall = LargeCallPtr<pb::DeleteRangeRequest, pb::DeleteRangeResponse>;
using RangeStreamCall = std::shared_ptr<StreamedCall<pb::RangeRequest, pb::RangeStreamResponse>>;

template <typename AnyCall>
bool PassesValidation(AnyCall& call) {
  const std::optional<Failure> failure = Validate(call.request());
  if (failure.has_value()) call.Fail(*failure);
  return !failure.has_value();
}

void ServeRange(EtcdApi& api, const LargeCallPtr<pb::RangeRequest, pb::RangeResponse>& call) {
  if (!PassesValidation(*call)) return;
  pb::RangeRequest& request = call->request();
  if (!IsSingleKey(request) || request.revision() > 0) {
    return ReadRange(api, {.call = call,
                           .request = request,
                           .response = call->response(),
                           .large = call->large(),
                           .done = [&api, call](uint64_t revision) { api.Finish(*call, revision); }});
  }
  v1::GetRequest get;
  get.set_allocated_key(request.release_key());
  if (!api.SetReadMode(*call, request.serializable(), get)) return;
  api.kv.Serve(MakeSubCall<v1::GetResponse>(call, std::move(get), [&api, &own = *call](v1::GetResponse& native) {
    Convert(own.request(), native, own.response());
    api.Finish(own, native.header().revision());
  }));
}

// `total` is the count of the whole range if a limit may cut it short.
void StreamPages(EtcdApi& api, const RangeStreamCall& call, v1::RangeRequest range, std::optional<uint64_t> total) {
  range.set_packed(true);
  range.set_keys_only(call->request().keys_only());
  range.set_limit(LimitOf(call->request()));
  const auto sent = std::make_shared<uint64_t>(0);
  // A client that names no revision takes the header's for that of the keys.
  const bool is_newest = call->request().revision() <= 0;
  ReadPages(api, call, std::move(range),
            [&api, call, sent, total, is_newest](const v1::RangeResponse& page, const auto& next) {
              pb::RangeResponse& response = *call->response().mutable_range_response();
              for (const KeyView kv : PageKeys(page)) Convert(kv, *response.add_kvs());
              *sent += page.count();
              if (next != nullptr) return call->SendPart(next);
              api.FillHeader(is_newest ? page.revision() : page.header().revision(), *response.mutable_header());
              response.set_count(static_cast<int64_t>(total.value_or(*sent)));
              response.set_more(total > *sent);
              call->Finish();
            });
}

void ServeRangeStream(EtcdApi& api, const RangeStreamCall& call) {
  if (!PassesValidation(*call)) return;
  const pb::RangeRequest& request = call->request();
  const bool is_by_key =
      request.sort_order() == pb::RangeRequest::NONE ||
      (request.sort_order() == pb::RangeRequest::ASCEND && request.sort_target() == pb::RangeRequest::KEY);
  if (!is_by_key || HasFilters(request)) {
    return call->Fail(
        Verbatim(absl::StatusCode::kUnimplemented,
                 StrCat("RangeStream does not support ", is_by_key ? "revision filters" : "custom sort orders")));
  }
  std::optional<v1::RangeRequest> range = NativeRangeOf(api, *call, request);
  if (!range.has_value()) return;
  if (LimitOf(request) == 0 && !request.count_only()) return StreamPages(api, call, *range, std::nullopt);
  v1::RangeRequest count = *range;
  count.set_count_only(true);
  api.kv.Serve(
      MakeSubCall<v1::RangeResponse>(call, count, [&api, call, range](const v1::RangeResponse& counted) mutable {
        range->set_revision(counted.revision());
        if (!call->request().count_only()) return StreamPages(api, call, *range, counted.count());
        pb::RangeResponse& response = *call->response().mutable_range_response();
        api.FillHeader(counted.header().revision(), *response.mutable_header());
        response.set_count(static_cast<int64_t>(counted.count()));
        call->Finish();
      }));
}

template <typename NativeRequest, typename NativeResponse, typename AnyCall>
void WriteKey(EtcdApi& api, const std::shared_ptr<AnyCall>& call) {
  NativeRequest request;
  Convert(call->request(), request);
  api.kv.Serve(MakeSubCall<NativeResponse>(call, std::move(request), [&api, &own = *call](NativeResponse& native) {
    // etcd cannot say that a record is omitted, and its clients would take the key for absent.
    if (native.previous_omitted()) return own.Fail(TimedOut());
    Convert(native, own.response());
    api.Finish(own, native.header().revision());
  }));
}

void ServePut(EtcdApi& api, const CallPtr<pb::PutRequest, pb::PutResponse>& call) {
  if (PassesValidation(*call)) WriteKey<v1::PutRequest, v1::PutResponse>(api, call);
}

// Deletes one budget of keys per revision, and spares the keys that are created meanwhile.
void DeletePart(EtcdApi& api, const DeleteCall& call, const v1::DeleteRangeRequest& request) {
  const auto on_part = [&api, call, rest = request](v1::DeleteRangeResponse& native) mutable {
    if (native.previous_omitted()) return call->Fail(TimedOut());
    Convert(native, call->response());
    if (native.next().empty()) return api.Finish(*call, native.header().revision());
    rest.set_first(native.next());
    if (rest.max_create_revision() == 0) rest.set_max_create_revision(native.header().revision());
    if (!rest.return_previous()) return DeletePart(api, call, rest);
    pb::DeleteRangeResponse records;
    records.mutable_prev_kvs()->Swap(call->response().mutable_prev_kvs());
    call->large().Add(records);
    if (!call->large().Fits(0)) {
      Failure failure = call->large().TooLargeError();
      failure.text += StrCat("; the first ", call->response().deleted(), " keys were deleted");
      return call->Fail(failure);
    }
    if (!call->large().is_reserved()) call->Weigh(call->large().bytes());
    call->large().Reserve(api.DeadlineOf(*call), [&api, call, rest](bool has_memory) {
      has_memory ? DeletePart(api, call, rest) : call->Fail(TimedOut());
    });
  };
  // After the first part, an error must not suggest that nothing has happened.
  const auto on_failure = [call](const Failure& failure) {
    call->Fail(call->response().deleted() > 0 ? TimedOut() : failure);
  };
  api.kv.Serve(MakeSubCall<v1::DeleteRangeResponse>(call, request, on_part, on_failure));
}

void ServeDelete(EtcdApi& api, const DeleteCall& call) {
  if (!PassesValidation(*call)) return;
  if (IsSingleKey(call->request())) return WriteKey<v1::DeleteRequest, v1::DeleteResponse>(api, call);
  v1::DeleteRangeRequest request;
  Convert(call->request(), request);
  request.set_partial(true);
  DeletePart(api, call, request);
}

void ServeCompact(EtcdApi& api, const CallPtr<pb::CompactionRequest, pb::CompactionResponse>& call) {
  v1::CompactRequest request;
  // To Decree, 0 means the newest revision.
  request.set_revision(std::max<int64_t>(call->request().revision(), 1));
  api.kv.Serve(MakeSubCall<v1::CompactResponse>(call, request, [&api, call](const v1::CompactResponse& native) {
    const bool is_new = native.changed() || (native.oldest_revision() == 1 && call->request().revision() >= 0);
    if (!is_new) return call->Fail(ErrorFor(v1::ErrorDetail::REASON_COMPACTED));
    const auto finish = [&api, call, revision = native.header().revision()] { api.Finish(*call, revision); };
    if (api.machine.state().oldest >= native.oldest_revision()) return finish();
    // As with etcd, serializable reads and watches at this node must see the compaction. A linearizable read waits for
    // it to be applied here. The compaction has succeeded even if that read fails.
    v1::GetRequest barrier;
    barrier.set_key(std::string(1, '\0'));
    api.kv.Serve(MakeSubCall<v1::GetResponse>(
        call, std::move(barrier), [finish](const v1::GetResponse&) { finish(); },
        [finish](const Failure&) { finish(); }));
  }));
}

template <typename Request, typename Response>
void OfferLarge(EtcdApi& api, Method method, void (*serve_large)(EtcdApi&, const LargeCallPtr<Request, Response>&)) {
  using Large = LargeCall<Request, Response>;
  const typename Large::Serve serve = [&api, serve_large](CallPtr<Request, Response> call) {
    serve_large(api, std::static_pointer_cast<Large>(std::move(call)));
  };
  api.methods.Add<Request, Response>(std::move(method), [&api, serve](std::unique_ptr<ServerCall> wire) {
    std::make_shared<Large>(std::move(wire), api.admission, api.pools, serve)->Begin();
  });
}

}  // namespace

void EtcdApi::OfferKv() {
  Method range = EtcdMethod("etcdserverpb.KV/Range", Access::kRead, {"/v3/kv/range"});
  range.default_timeout = Seconds(60);
  OfferLarge(*this, range, ServeRange);
  OfferStreamed<pb::RangeRequest, pb::RangeStreamResponse>(
      methods, EtcdMethod("etcdserverpb.KV/RangeStream", Access::kRead, {}), admission, pools.ordinary,
      [this](const RangeStreamCall& call) { ServeRangeStream(*this, call); });
  Offer(EtcdMethod("etcdserverpb.KV/Put", Access::kWrite, {"/v3/kv/put"}), ServePut);
  OfferLarge(*this, EtcdMethod("etcdserverpb.KV/DeleteRange", Access::kWrite, {"/v3/kv/deleterange"}), ServeDelete);
  Method txn = EtcdMethod("etcdserverpb.KV/Txn", Access::kWrite, {"/v3/kv/txn"});
  txn.request_fields_max = kTransactionFieldsMax;
  OfferLarge(*this, txn, ServeTxn);
  Offer(EtcdMethod("etcdserverpb.KV/Compact", Access::kAdmin, {"/v3/kv/compaction"}), ServeCompact);
}

}  // namespace decree::rpc::etcd
