#include "rpc/api/native/coordination_api.h"

#include "rpc/api/waiting_call.h"
#include "rpc/api/watch_stream.h"
#include "rpc/service/kv/answers.h"
#include "rpc/transport/unary_call.h"

namespace decree::rpc {
namespace {

StatusOr<kv::KeyRange> WatchedRangeOf(const v1::CreateWatch& create) {
  RETURN_IF_ERROR(kv::CheckRangeOf(create));
  kv::KeyRange range = kv::RangeOf(create);
  if (!range.Contains(range.first)) return absl::InvalidArgumentError("the range to watch is empty");
  if (create.key().empty()) return range;
  if (range != kv::KeyRange()) return absl::InvalidArgumentError("give a key or a range to watch, not both");
  RETURN_IF_ERROR(kv::CheckKey(create.key()));
  return kv::RangeOfKey(create.key());
}

class NativeWatchStream final : public WatchStream<v1::WatchRequest, v1::WatchResponse> {
 public:
  NativeWatchStream(const ApiParts& parts, std::unique_ptr<ServerCall> wire)
      : WatchStream(parts, std::move(wire)), kv_(parts.kv) {}

 private:
  bool NeedsQuorum() const override { return true; }

  std::optional<kv::KeyRange> RangeToWatch(const v1::WatchRequest& request) const override {
    const StatusOr<kv::KeyRange> range = WatchedRangeOf(request.create());
    return request.has_create() && range.ok() ? std::optional(*range) : std::nullopt;
  }

  // A stream's token cannot change, so the client needs a new stream.
  bool FailsForToken(const Failure& failure) {
    if (failure.code == absl::StatusCode::kUnauthenticated) Fail(failure);
    return has_ended();
  }

  void OnRequest(const v1::WatchRequest& request) override {
    if (request.has_create()) return Create(request.create());
    if (request.has_progress()) return session().RequestProgress();
    if (!request.has_cancel())
      return Fail(RejectionOf(absl::InvalidArgumentError("the request has none of create, cancel and progress")));
    session().Remove(request.cancel());
    v1::WatchResponse response;
    response.set_id(request.cancel());
    response.set_cancelled(true);
    Send(response);
  }

  void Create(const v1::CreateWatch& create) {
    if (create.id() < 0 || session().Has(create.id())) {
      return Fail(RejectionOf(
          absl::InvalidArgumentError(StrCat("the watch id ", create.id(), " is negative or in use on this stream"))));
    }
    const uint64_t from = create.from_revision() != 0 ? create.from_revision() : kv_.NewestRevision() + 1;
    const StatusOr<kv::KeyRange> range = WatchedRangeOf(create);
    const WatchSpec spec{
        .filter = {range.value_or(kv::KeyRange()), create.no_puts(), create.no_deletes(), create.with_previous()},
        .from = from,
        .with_progress = create.with_progress()};
    const std::optional<Failure> failure = range.ok() ? session().Add(create.id(), spec) : RejectionOf(range.status());
    if (failure.has_value() && FailsForToken(*failure)) return;
    v1::WatchResponse response;
    kv_.FillOwnHeader(*response.mutable_header());
    response.set_id(create.id());
    response.set_revision(from - 1);
    response.set_created(!failure.has_value());
    response.set_cancelled(failure.has_value());
    if (failure.has_value()) *response.mutable_error() = failure->ToRequestError();
    Send(response);
  }

  bool OnUpdate(const WatchUpdate& update) override {
    v1::WatchResponse response;
    response.set_id(update.id);
    response.set_revision(update.revision);
    response.set_fragment(update.is_fragment);
    for (const kv::WatchedEvent& event : update.events) {
      v1::WatchEvent& sent = *response.add_events();
      sent.set_deleted(event.change->record.deleted);
      FillFromChange(*event.change, *sent.mutable_kv());
      if (event.previous != nullptr) FillFromChange(*event.previous, *sent.mutable_previous());
    }
    if (update.denial != nullptr) {
      if (FailsForToken(*update.denial)) return false;
      *response.mutable_error() = update.denial->ToRequestError();
      response.set_cancelled(true);
    }
    if (update.oldest != 0) {
      const std::string text =
          StrCat("the history before revision ", update.oldest,
                 " was compacted or predates a restore; list the keys again, and watch from there");
      *response.mutable_error() =
          WithReason(NotExecuted(absl::StatusCode::kOutOfRange, text), v1::ErrorDetail::REASON_COMPACTED)
              .ToRequestError();
      response.set_cancelled(true);
      response.set_oldest_revision(update.oldest);
    }
    SendSoon(response);
    return true;
  }

  const KvService& kv_;
};

template <typename Request, typename Response>
void OfferLeaseMethod(const ApiParts& parts, const char* name, Access access, Admission* admission) {
  const Method method{
      .path = StrCat("/decree.v1.Leases/", name), .access = access, .request_bytes_max = kStreamRequestBytesMax};
  OfferUnary<Request, Response>(parts.methods, method, admission,
                                [&leases = parts.coordination.leases](const auto& call) { leases.Serve(call); });
}

}  // namespace

void OfferCoordinationApi(const ApiParts& parts) {
  parts.methods.Add<v1::WatchRequest, v1::WatchResponse>(
      LongLived({.path = "/decree.v1.Watches/Watch", .access = Access::kRead}),
      [parts](std::unique_ptr<ServerCall> wire) {
        std::make_shared<NativeWatchStream>(parts, std::move(wire))->Begin();
      });

  OfferLeaseMethod<v1::GrantLeaseRequest, v1::GrantLeaseResponse>(parts, "Grant", Access::kWrite, &parts.admission);
  OfferLeaseMethod<v1::RenewLeasesRequest, v1::RenewLeasesResponse>(parts, "Renew", Access::kWrite, nullptr);
  OfferLeaseMethod<v1::RevokeLeaseRequest, v1::RevokeLeaseResponse>(parts, "Revoke", Access::kWrite, &parts.admission);
  OfferLeaseMethod<v1::GetLeaseRequest, v1::GetLeaseResponse>(parts, "Get", Access::kRead, &parts.admission);
  OfferLeaseMethod<v1::ListLeasesRequest, v1::ListLeasesResponse>(parts, "List", Access::kRead, &parts.admission);

  LockService& locks = parts.coordination.locks;
  OfferWaiting<v1::AcquireRequest, v1::AcquireResponse>(
      parts.methods, {.path = "/decree.v1.Locks/Acquire", .access = Access::kWrite}, parts.event_streams,
      [&locks](const WaitingCall::Ptr& call, v1::AcquireRequest& request) {
        const auto respond = [call](const v1::AcquireResponse& response) { call->wire().WriteAndEnd(response); };
        call->SetCancel(locks.Acquire(DetachedCallerOf(call->wire()), std::move(request), respond, FailureOf(call)));
      });
  OfferWaiting<v1::ObserveRequest, v1::ObserveResponse>(
      parts.methods, {.path = "/decree.v1.Locks/Observe", .access = Access::kRead}, parts.event_streams,
      [&locks](const WaitingCall::Ptr& call, const v1::ObserveRequest& request) {
        const auto publish = [call](const v1::ObserveResponse& response) { call->Publish(response); };
        call->SetCancel(locks.Observe(DetachedCallerOf(call->wire()), request.name(), publish, FailureOf(call)));
      });
}

}  // namespace decree::rpc
