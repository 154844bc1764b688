#include "rpc/api/etcd/range_query.h"

#include <memory>
#include <utility>

#include "rpc/service/kv/answers.h"

namespace decree::rpc::etcd {
namespace {

// The memory of a key as a message object, beside its bytes.
constexpr size_t kKeyObjectBytes = 256;
// What a response may hold without a reservation while it waits for another read.
constexpr size_t kUnreservedBytesMax = 64 << 10;

class RangeQuery : public std::enable_shared_from_this<RangeQuery> {
 public:
  RangeQuery(EtcdApi& api, RangeJob job, v1::RangeRequest range)
      : api_(api), job_(std::move(job)), request_(job_.request), response_(job_.response), range_(std::move(range)) {}

  // Most ranges fit into one page, and need no reservation.
  void Start() {
    if (request_.count_only()) return Count();
    if (job_.large.is_reserved()) return ReadLarge();
    api_.kv.Serve(MakeSubCall<v1::RangeResponse>(
        job_.call, PageRequest(), [self = shared_from_this()](v1::RangeResponse& page) { self->OnFirstPage(page); }));
  }

 private:
  bool IsByKey() const { return request_.sort_target() == pb::RangeRequest::KEY; }

  v1::RangeRequest PageRequest() const {
    v1::RangeRequest request = range_;
    request.set_packed(true);
    request.set_keys_only(!NeedsValues(request_));
    request.set_reverse(IsByKey() && request_.sort_order() == pb::RangeRequest::DESCEND);
    if (!NeedsAllKeys(request_)) request.set_limit(LimitOf(request_) + 1);
    return request;
  }

  void OnFirstPage(const v1::RangeResponse& page) {
    const bool is_complete = page.next().empty() || (!NeedsAllKeys(request_) && page.count() > LimitOf(request_));
    const bool is_last_read = page.next().empty() && job_.is_outermost;
    const size_t bytes = job_.large.bytes() + page.packed().data().size() + page.count() * kKeyObjectBytes;
    is_complete && (is_last_read || bytes <= kUnreservedBytesMax) ? OnPage(page, nullptr) : ReadLarge();
  }

  void ReadLarge() {
    job_.large.Reserve(api_.DeadlineOf(*job_.call), [self = shared_from_this()](bool has_memory) {
      if (!has_memory) return self->job_.call->Fail(NoRoomForRead());
      ReadPages(self->api_, self->job_.call, self->PageRequest(),
                [self](const auto& page, const auto& next) { self->OnPage(page, next); });
    });
  }

  void OnPage(const v1::RangeResponse& page, const std::function<void()>& next) {
    store_revision_ = page.header().revision();
    read_revision_ = page.revision();
    seen_ += page.count();
    Collect(page);
    const bool is_encoded = IsByKey() && job_.is_outermost && job_.large.is_reserved();
    if (!job_.large.Fits(object_bytes_)) {
      // A client that sets a limit expects to page. Any other would take a part for the whole.
      if (!is_encoded || LimitOf(request_) == 0 || job_.large.bytes() == 0)
        return job_.call->Fail(job_.large.TooLargeError());
      response_.clear_kvs();
      has_more_ = true;
      return Count();
    }
    if (is_encoded) {
      job_.large.Add(response_);
      response_ = pb::RangeResponse();
      object_bytes_ = 0;
    }
    if (next != nullptr) return next();
    page.next().empty() ? Finish(seen_) : Count();
  }

  void Collect(const v1::RangeResponse& page) {
    const size_t limit = LimitOf(request_);
    for (const KeyView kv : PageKeys(page)) {
      if (!PassesFilters(request_, kv)) continue;
      has_more_ = ++matches_ > limit && limit != 0;
      if (has_more_ && IsByKey()) break;
      Convert(kv, *response_.add_kvs());
      object_bytes_ += MemoryOf(kv.key, kv.value);
    }
    if (IsByKey() || limit == 0 || static_cast<size_t>(response_.kvs_size()) < 2 * limit) return;
    SortAndLimit(request_, response_);
    object_bytes_ = 0;
    for (const pb::KeyValue& kv : response_.kvs()) object_bytes_ += MemoryOf(kv.key(), kv.value());
  }

  // As an object, and once more when it is encoded.
  static size_t MemoryOf(std::string_view key, std::string_view value) {
    return 2 * (key.size() + value.size()) + kKeyObjectBytes;
  }

  void Count() {
    v1::RangeRequest request = range_;
    request.set_count_only(true);
    std::optional<uint64_t> known;
    if (read_revision_ != 0) {
      request.set_revision(read_revision_);
      request.set_read(v1::READ_MODE_STALE);
      request.clear_freshness();
      if (const CountCache::Entry* const nearest =
              api_.counts().FindNearest(read_revision_, range_.first(), range_.end())) {
        known = nearest->count;
        request.set_first(nearest->first);
        request.set_end(range_.first());
      }
    }
    const auto on_count = [this, known](const v1::RangeResponse& counted) {
      const uint64_t count = known.has_value() ? *known - counted.count() : counted.count();
      api_.counts().Add({counted.revision(), range_.first(), range_.end(), count});
      if (store_revision_ == 0) store_revision_ = counted.header().revision();
      Finish(count);
    };
    const auto on_failure = [self = shared_from_this()](const Failure& failure) {
      // The client has named no revision, so a compaction between the two reads only calls for a retry.
      const bool is_overtaken =
          failure.detail.reason() == v1::ErrorDetail::REASON_COMPACTED && self->range_.revision() == 0;
      self->job_.call->Fail(is_overtaken ? TimedOut() : failure);
    };
    api_.kv.Serve(MakeSubCall<v1::RangeResponse>(job_.call, std::move(request), on_count, on_failure));
  }

  void Finish(uint64_t count) {
    if (!IsByKey()) SortAndLimit(request_, response_);
    StripValues(request_, response_);
    response_.set_more(has_more_);
    response_.set_count(static_cast<int64_t>(count));
    if (!job_.is_outermost) job_.large.Count(object_bytes_);
    job_.done(store_revision_);
  }

  EtcdApi& api_;
  const RangeJob job_;
  const pb::RangeRequest& request_;
  pb::RangeResponse& response_;
  const v1::RangeRequest range_;
  uint64_t store_revision_ = 0;
  uint64_t read_revision_ = 0;
  uint64_t seen_ = 0;
  uint64_t matches_ = 0;
  size_t object_bytes_ = 0;  // of the keys in `response_`
  bool has_more_ = false;
};

}  // namespace

void ReadPages(EtcdApi& api, const AnyCallPtr& call, v1::RangeRequest request, const OnRangePage& on_page) {
  const RangeCall scan = MakeSubCall<v1::RangeResponse>(call, std::move(request),
                                                        [on_page](v1::RangeResponse& page) { on_page(page, nullptr); });
  api.kv.Serve(scan, [&part = *scan, on_page](const std::function<void()>& next) {
    v1::RangeResponse page = std::exchange(part.response(), {});
    part.Hold({});
    on_page(page, next);
  });
}

std::optional<v1::RangeRequest> NativeRangeOf(EtcdApi& api, CallBase& call, const pb::RangeRequest& request) {
  v1::RangeRequest range;
  CopyBounds(request, range);
  range.set_revision(std::max<int64_t>(request.revision(), 0));
  if (!api.SetReadMode(call, request.serializable(), range)) return std::nullopt;
  const bool is_serializable = request.serializable() && call.Identity().read_mode.empty();
  if (!is_serializable || range.revision() <= api.kv.NewestRevision() || !api.kv.leadership().MayServe()) return range;
  call.Fail(ErrorFor(v1::ErrorDetail::REASON_FUTURE_REVISION));
  return std::nullopt;
}

void ReadRange(EtcdApi& api, RangeJob job) {
  std::optional<v1::RangeRequest> range = NativeRangeOf(api, *job.call, job.request);
  if (range.has_value()) std::make_shared<RangeQuery>(api, std::move(job), *std::move(range))->Start();
}

}  // namespace decree::rpc::etcd
