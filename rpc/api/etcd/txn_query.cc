#include "rpc/api/etcd/txn_query.h"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>
#include <vector>

#include "rpc/api/etcd/range_query.h"

namespace decree::rpc::etcd {
namespace {

// The leader admits more transactions at a time if they ask for a smaller budget.
constexpr uint32_t kFirstBudgetKeys = 2500;

struct TxnShape {
  bool writes = false;
  bool has_ranges = false;
  bool reads_past = false;
  int reads = 0;
  int serializable_reads = 0;
};

std::optional<Failure> Inspect(const pb::TxnRequest& txn, int operations_max, TxnShape& shape);

std::optional<Failure> Inspect(const pb::RequestOp& operation, int operations_max, TxnShape& shape) {
  if (operation.has_request_txn()) return Inspect(operation.request_txn(), operations_max, shape);
  if (operation.has_request_range()) {
    const pb::RangeRequest& range = operation.request_range();
    shape.has_ranges |= !IsSingleKey(range);
    shape.reads_past |= range.revision() > 0;
    ++shape.reads;
    shape.serializable_reads += range.serializable() ? 1 : 0;
    return Validate(range);
  }
  shape.writes = true;
  if (operation.has_request_put()) return Validate(operation.request_put());
  shape.has_ranges |= !IsSingleKey(operation.request_delete_range());
  return operation.has_request_delete_range() ? Validate(operation.request_delete_range()) : Invalid("key not found");
}

std::optional<Failure> Inspect(const pb::TxnRequest& txn, int operations_max, TxnShape& shape) {
  const int operations = std::max({txn.compare_size(), txn.success_size(), txn.failure_size()});
  if (operations > operations_max) return ErrorFor(v1::ErrorDetail::REASON_TOO_MANY_OPERATIONS);
  for (const pb::Compare& compare : txn.compare()) {
    if (compare.key().empty()) return Invalid("key is not provided");
    if (!pb::Compare::CompareResult_IsValid(compare.result()) ||
        !pb::Compare::CompareTarget_IsValid(compare.target())) {
      return Invalid("invalid compare result or target");
    }
    shape.has_ranges |= !IsSingleKey(compare);
  }
  for (const auto* list : {&txn.success(), &txn.failure()}) {
    for (const pb::RequestOp& operation : *list) {
      if (std::optional<Failure> failure = Inspect(operation, operations_max - operations, shape)) return failure;
    }
  }
  return std::nullopt;
}

void ConvertCompare(pb::Compare& compare, v1::Compare& native) {
  constexpr std::array kRelations = {v1::Compare::RELATION_EQUAL, v1::Compare::RELATION_GREATER,
                                     v1::Compare::RELATION_LESS, v1::Compare::RELATION_NOT_EQUAL};
  IsSingleKey(compare) ? native.set_allocated_key(compare.release_key()) : CopyBounds(compare, native);
  native.set_relation(kRelations.at(compare.result()));
  const pb::Compare::CompareTarget target = compare.target();
  if (target == pb::Compare::VALUE) return native.set_value(std::move(*compare.mutable_value()));
  const int64_t number =
      std::array<int64_t, 5>{compare.version(), compare.create_revision(), compare.mod_revision(), 0, compare.lease()}
          .at(target);
  const bool is_by_order = compare.result() == pb::Compare::GREATER || compare.result() == pb::Compare::LESS;
  if (number < 0 && is_by_order) {
    // Decree's numbers are unsigned, so substitute a compare that always holds, or never.
    native.set_relation(v1::Compare::RELATION_LESS);
    return native.set_version(compare.result() == pb::Compare::GREATER ? UINT64_MAX : 0);
  }
  if (target == pb::Compare::VERSION) native.set_version(number);
  if (target == pb::Compare::CREATE) native.set_create_revision(number);
  if (target == pb::Compare::MOD) native.set_mod_revision(number);
  if (target == pb::Compare::LEASE) native.set_lease(number);
}

// Lets the state machine narrow the range as far as its order agrees with etcd's. `SortAndLimit` does the rest.
void ConvertRange(const pb::RangeRequest& request, v1::RangeRequest& native) {
  CopyBounds(request, native);
  native.set_with_total(true);
  native.set_count_only(request.count_only() || request.max_mod_revision() < 0 || request.max_create_revision() < 0);
  if (native.count_only()) return;
  native.set_min_mod_revision(std::max<int64_t>(request.min_mod_revision(), 0));
  native.set_min_create_revision(std::max<int64_t>(request.min_create_revision(), 0));
  native.set_max_mod_revision(request.max_mod_revision());
  native.set_max_create_revision(request.max_create_revision());
  const bool is_descending = request.sort_order() == pb::RangeRequest::DESCEND;
  if (request.sort_target() != pb::RangeRequest::KEY && NeedsAllKeys(request)) {
    if (is_descending || request.sort_target() == pb::RangeRequest::VALUE) return;
    native.set_sort(static_cast<v1::RangeRequest::Sort>(request.sort_target()));
  }
  native.set_reverse(is_descending);
  if (LimitOf(request) != 0) native.set_limit(LimitOf(request) + 1);
}

// The service checks a deferred read only when it runs, but a transaction needs the rights for both branches.
kv::Denial CheckReadsOf(const pb::TxnRequest& txn, const kv::Rights& rights) {
  for (const auto* list : {&txn.success(), &txn.failure()}) {
    for (const pb::RequestOp& operation : *list) {
      const pb::RangeRequest& range = operation.request_range();
      const kv::Denial denial = operation.has_request_txn()
                                    ? CheckReadsOf(operation.request_txn(), rights)
                                    : rights.CheckRange(kv::Right::kRead, RangeFrom(range.key(), range.range_end()));
      if (denial != kv::Denial::kNone) return denial;
    }
  }
  return kv::Denial::kNone;
}

class TxnQuery : public std::enable_shared_from_this<TxnQuery> {
 public:
  TxnQuery(EtcdApi& api, LargeCallPtr<pb::TxnRequest, pb::TxnResponse> call, const TxnShape& shape)
      : api_(api), call_(std::move(call)), shape_(shape) {}

  // The first attempt takes the cheap way. If that exceeds its budget, nothing has changed, and a second follows.
  void Send() {
    const bool may_repeat = !is_second_attempt_ && (shape_.has_ranges || !shape_.writes);
    pb::TxnRequest copy;
    if (may_repeat) copy = call_->request();
    v1::TxnRequest native;
    ConvertTxn(may_repeat ? copy : call_->request(), native);
    if (may_repeat && shape_.writes) native.set_keys_max(kFirstBudgetKeys);
    const bool is_serializable = shape_.reads > 0 && shape_.serializable_reads == shape_.reads;
    if (!shape_.writes && !api_.SetReadMode(*call_, is_serializable, native)) return;
    const auto on_failure = [self = shared_from_this(), may_repeat](const Failure& failure) {
      self->is_second_attempt_ = may_repeat && failure.detail.reason() == v1::ErrorDetail::REASON_OVER_BUDGET;
      self->is_second_attempt_ ? self->Send() : self->call_->Fail(failure);
    };
    api_.kv.Serve(MakeSubCall<v1::TxnResponse>(
        call_, std::move(native), [this](v1::TxnResponse& response) { OnResponse(response); }, on_failure));
  }

 private:
  bool IsDeferred(const pb::RangeRequest& range) const {
    return !shape_.writes && (is_second_attempt_ || !IsSingleKey(range) || range.revision() > 0);
  }

  void ConvertTxn(pb::TxnRequest& txn, v1::TxnRequest& native) const {
    for (pb::Compare& compare : *txn.mutable_compare()) ConvertCompare(compare, *native.add_compares());
    for (pb::RequestOp& operation : *txn.mutable_success()) ConvertOperation(operation, *native.mutable_then());
    for (pb::RequestOp& operation : *txn.mutable_failure()) ConvertOperation(operation, *native.mutable_otherwise());
  }

  void ConvertOperation(pb::RequestOp& operation, google::protobuf::RepeatedPtrField<v1::TxnOperation>& list) const {
    const pb::RangeRequest& range = operation.request_range();
    if (operation.has_request_range() && IsDeferred(range)) return;
    v1::TxnOperation& native = *list.Add();
    if (operation.has_request_txn()) return ConvertTxn(*operation.mutable_request_txn(), *native.mutable_txn());
    if (operation.has_request_put()) return Convert(*operation.mutable_request_put(), *native.mutable_put());
    if (operation.has_request_range()) {
      return IsSingleKey(range) ? native.mutable_get()->set_key(range.key())
                                : ConvertRange(range, *native.mutable_range());
    }
    pb::DeleteRangeRequest& del = *operation.mutable_request_delete_range();
    IsSingleKey(del) ? Convert(del, *native.mutable_delete_()) : Convert(del, *native.mutable_delete_range());
  }

  void OnResponse(v1::TxnResponse& native) {
    if (native.records_omitted()) return call_->Fail(TimedOut());
    revision_ = static_cast<int64_t>(native.header().revision());
    FillTxn(call_->request(), native, call_->response());
    if (!deferred_.empty()) call_->Weigh(call_->response().ByteSizeLong());
    ReadDeferred(0);
  }

  void FillTxn(pb::TxnRequest& txn, v1::TxnResponse& native, pb::TxnResponse& response) {
    response.mutable_header();
    response.set_succeeded(native.succeeded());
    int next = 0;
    for (pb::RequestOp& operation : native.succeeded() ? *txn.mutable_success() : *txn.mutable_failure()) {
      pb::ResponseOp& result = *response.add_responses();
      if (operation.has_request_range() && IsDeferred(operation.request_range())) {
        deferred_.emplace_back(operation.mutable_request_range(), result.mutable_response_range());
        Stamp(*result.mutable_response_range(), false);
      } else if (next < native.results_size()) {
        FillOperation(operation, *native.mutable_results(next++), result);
      }
    }
  }

  void FillOperation(pb::RequestOp& operation, v1::TxnResult& native, pb::ResponseOp& result) {
    if (native.has_txn())
      return FillTxn(*operation.mutable_request_txn(), *native.mutable_txn(), *result.mutable_response_txn());
    if (native.has_put()) {
      Convert(*native.mutable_put(), *result.mutable_response_put());
      return Stamp(*result.mutable_response_put(), true);
    }
    if (operation.has_request_delete_range()) {
      pb::DeleteRangeResponse& del = *result.mutable_response_delete_range();
      native.has_delete_() ? Convert(*native.mutable_delete_(), del) : Convert(*native.mutable_delete_range(), del);
      return Stamp(del, del.deleted() > 0);
    }
    pb::RangeResponse& range = *result.mutable_response_range();
    Stamp(range, false);
    if (native.has_get()) return Convert(operation.request_range(), *native.mutable_get(), range);
    range.set_count(static_cast<int64_t>(native.range().total()));
    for (v1::KeyValue& kv : *native.mutable_range()->mutable_kvs()) Convert(kv, *range.add_kvs());
    SortAndLimit(operation.request_range(), range);
    StripValues(operation.request_range(), range);
  }

  // Operations before the first change report the revision before the transaction.
  template <typename Response>
  void Stamp(Response& response, bool is_change) {
    response.mutable_header()->set_revision(revision_);
    if (has_changed_) return;
    has_changed_ = is_change;
    if (!is_change) return early_headers_.push_back(response.mutable_header());
    for (pb::ResponseHeader* const header : early_headers_) header->set_revision(revision_ - 1);
  }

  void ReadDeferred(size_t index) {
    if (index == deferred_.size()) return api_.Finish(*call_, revision_);
    const auto [request, response] = deferred_[index];
    if (request->revision() > revision_) return call_->Fail(ErrorFor(v1::ErrorDetail::REASON_FUTURE_REVISION));
    if (request->revision() <= 0) request->set_revision(revision_);
    request->set_serializable(true);
    ReadRange(api_, {.call = call_,
                     .request = *request,
                     .response = *response,
                     .large = call_->large(),
                     .is_outermost = false,
                     .done = [self = shared_from_this(), index](uint64_t) { self->ReadDeferred(index + 1); }});
  }

  EtcdApi& api_;
  const LargeCallPtr<pb::TxnRequest, pb::TxnResponse> call_;
  const TxnShape shape_;
  bool is_second_attempt_ = false;
  int64_t revision_ = 0;
  bool has_changed_ = false;
  std::vector<pb::ResponseHeader*> early_headers_;
  std::vector<std::pair<pb::RangeRequest*, pb::RangeResponse*>> deferred_;
};

}  // namespace

void ServeTxn(EtcdApi& api, const LargeCallPtr<pb::TxnRequest, pb::TxnResponse>& call) {
  TxnShape shape;
  if (const std::optional<Failure> failure = Inspect(call->request(), kv::kOperationsMax, shape))
    return call->Fail(*failure);
  if (shape.writes && shape.reads_past) {
    return call->Fail(Verbatim(absl::StatusCode::kUnimplemented,
                               "a transaction that writes cannot read a past revision; read it in a separate request"));
  }
  const auto query = std::make_shared<TxnQuery>(api, call, shape);
  if (shape.writes || !api.kv.access().is_enabled()) return query->Send();
  api.kv.access().Require(call, std::bind_front(CheckReadsOf, std::cref(call->request())), [query] { query->Send(); });
}

}  // namespace decree::rpc::etcd
