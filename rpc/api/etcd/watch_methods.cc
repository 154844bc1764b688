// etcd's Watch service.

#include <memory>
#include <set>
#include <utility>

#include "rpc/api/etcd/etcd_api.h"
#include "rpc/api/etcd/large_response.h"
#include "rpc/api/waiting_call.h"
#include "rpc/api/watch_stream.h"

namespace decree::rpc::etcd {
namespace {

// etcd's clients recognise an error about users by this form.
std::string CancelReasonOf(const Failure& failure) {
  const Failure error = Translate(failure);
  switch (failure.detail.reason()) {
    case v1::ErrorDetail::REASON_PERMISSION_DENIED:
      return "rpc error: code = PermissionDenied desc = " + error.text;
    case v1::ErrorDetail::REASON_INVALID_TOKEN:
      return "rpc error: code = Unauthenticated desc = " + error.text;
    case v1::ErrorDetail::REASON_NO_CREDENTIALS:
      return "rpc error: code = InvalidArgument desc = " + error.text;
    default:
      return failure.text;
  }
}

class EtcdWatchStream final : public WatchStream<pb::WatchRequest, pb::WatchResponse> {
 public:
  EtcdWatchStream(EtcdApi& api, std::unique_ptr<ServerCall> call)
      : WatchStream(api, std::move(call)),
        api_(api),
        large_(api.pools.large_events, api.pools.large_bytes_max, wire()) {}

 private:
  bool NeedsQuorum() const override { return wire().Identity().requires_leader; }
  bool IsReady() override { return IsJoining() ? large_.is_reserved() && !has_ended() : WatchStream::IsReady(); }
  // Whether a revision's fragments are being joined, for a watch that does not accept fragments.
  bool IsJoining() const { return large_.bytes() > 0; }

  std::optional<kv::KeyRange> RangeToWatch(const pb::WatchRequest& request) const override {
    const pb::WatchCreateRequest& create = request.create_request();
    if (!request.has_create_request()) return std::nullopt;
    return RangeFrom(create.key().empty() ? std::string(1, '\0') : create.key(), create.range_end());
  }

  void OnClosed() override {
    WatchStream::OnClosed();
    large_.Close();
  }

  pb::WatchResponse ResponseFor(int64_t id, uint64_t revision) {
    pb::WatchResponse response;
    api_.FillHeader(revision, *response.mutable_header());
    response.set_watch_id(id);
    return response;
  }

  void OnRequest(const pb::WatchRequest& request) override {
    if (request.has_create_request()) return Create(request.create_request());
    if (request.has_progress_request()) return session().RequestProgress();
    const int64_t id = request.cancel_request().watch_id();
    if (request.has_cancel_request() && session().Has(id)) Send(Remove(id));
  }

  void Create(const pb::WatchCreateRequest& create) {
    const uint64_t revision = api_.kv.NewestRevision();
    const StatusOr<int64_t> id = Add(create, revision);
    pb::WatchResponse response = ResponseFor(id.value_or(WatchUpdate::kAllWatches), revision);
    response.set_created(true);
    response.set_canceled(!id.ok());
    response.set_cancel_reason(std::string(id.status().message()));
    Send(response);
  }

  StatusOr<int64_t> Add(const pb::WatchCreateRequest& create, uint64_t revision) {
    const std::string zero(1, '\0');
    const std::string& key = create.key().empty() ? zero : create.key();
    const std::string& end = create.range_end();
    if (create.start_revision() < 0) return absl::UnknownError(kCompactedText);
    if (!end.empty() && end != zero && key >= end) return absl::UnknownError("mvcc: watcher range is empty");
    int64_t id = create.watch_id();
    if (id == WatchUpdate::kAllWatches) return absl::UnknownError("the watch ID -1 is reserved; choose another");
    if (id != 0 && session().Has(id)) return absl::UnknownError("mvcc: duplicate watch ID provided on the WatchStream");
    if (id == 0) {
      while (session().Has(next_id_)) ++next_id_;
      id = next_id_++;
    }
    WatchSpec spec{.filter = {.range = RangeFrom(key, end), .with_previous = create.prev_kv()},
                   .from = create.start_revision() != 0 ? create.start_revision() : revision + 1,
                   .with_progress = create.progress_notify()};
    for (const int filter : create.filters()) {
      spec.filter.no_puts |= filter == pb::WatchCreateRequest::NOPUT;
      spec.filter.no_deletes |= filter == pb::WatchCreateRequest::NODELETE;
    }
    if (const std::optional<Failure> failure = session().Add(id, std::move(spec)))
      return absl::UnknownError(CancelReasonOf(*failure));
    if (create.fragment()) accept_fragments_.insert(id);
    return id;
  }

  pb::WatchResponse Remove(int64_t id) {
    session().Remove(id);
    accept_fragments_.erase(id);
    large_.TakeBytes();
    large_.TakeMemory(0);
    pb::WatchResponse response = ResponseFor(id, api_.kv.NewestRevision());
    response.set_canceled(true);
    return response;
  }

  bool OnUpdate(const WatchUpdate& update) override {
    if (update.oldest != 0 || update.denial != nullptr) {
      pb::WatchResponse response = Remove(update.id);
      if (update.denial != nullptr) response.set_cancel_reason(CancelReasonOf(*update.denial));
      response.set_compact_revision(static_cast<int64_t>(update.oldest));
      Send(response);
      return false;
    }
    // Some clients resume from the header's revision, so it is never ahead of the events sent.
    pb::WatchResponse response = ResponseFor(update.id, update.revision + (update.is_fragment ? 1 : 0));
    for (const kv::WatchedEvent& event : update.events) {
      pb::Event& sent = *response.add_events();
      if (event.change->record.deleted) sent.set_type(pb::Event::DELETE);
      FillFromChange(*event.change, *sent.mutable_kv());
      if (event.previous != nullptr) FillFromChange(*event.previous, *sent.mutable_prev_kv());
    }
    if (IsJoining() || (update.is_fragment && !accept_fragments_.contains(update.id)))
      return Join(response, !update.is_fragment);
    response.set_fragment(update.is_fragment);
    SendSoon(response);
    return true;
  }

  bool Join(const pb::WatchResponse& fragment, bool is_last) {
    large_.Add(fragment);
    if (!large_.Fits(0)) {
      pb::WatchResponse response = Remove(fragment.watch_id());
      response.set_cancel_reason("the events of one revision exceed the node's --range-max; watch with fragments");
      Send(response);
      return false;
    }
    if (is_last) {
      const grpc::ByteBuffer bytes = large_.TakeBytes();
      SendEncoded(bytes, large_.TakeMemory(bytes.Length()));
    } else if (!large_.is_reserved()) {
      first_fragment_ = taker().Charge(large_.bytes());
      first_fragment_.Excuse();
      large_.Reserve(kTimeNever, [this, self = shared_from_this()](bool has_memory) {
        first_fragment_ = {};
        if (has_memory) Resume();
      });
    }
    return true;
  }

  EtcdApi& api_;
  LargeResponse large_;
  Budget::Piece first_fragment_;  // while the stream waits for `large_`
  std::set<int64_t> accept_fragments_;
  int64_t next_id_ = 0;
};

}  // namespace

void EtcdApi::OfferWatch() {
  methods.Add<pb::WatchRequest, pb::WatchResponse>(
      LongLived(EtcdMethod("etcdserverpb.Watch/Watch", Access::kRead, {"/v3/watch"})),
      [this](std::unique_ptr<ServerCall> wire) { std::make_shared<EtcdWatchStream>(*this, std::move(wire))->Begin(); });
}

}  // namespace decree::rpc::etcd
