// Decree under load, by its own service and without the client library's retries: pipelines as that uses
// them, or a call for each request.

#include <algorithm>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "bench/load/store_target.h"
#include "decree/consistency.h"
#include "decree/page_keys.h"
#include "decree/read_options.h"
#include "decree/v1/admin.grpc.pb.h"
#include "decree/v1/kv.grpc.pb.h"
#include "rpc/client/core/pipeline.h"
#include "rpc/common/grpc_status.h"

namespace decree::bench {
namespace {

using Stub = v1::KV::Stub;

constexpr Duration kClosePoll = Milliseconds(100);

void FillReply(const v1::PutResponse& response, Reply& reply) { reply.revision = response.header().revision(); }
void FillReply(const v1::GetResponse& response, Reply& reply) {
  reply.found = response.found();
  reply.revision = response.kv().mod_revision();
}
void FillReply(const v1::CompareAndSwapResponse& response, Reply& reply) {
  if (response.current_omitted()) reply.status = absl::ResourceExhaustedError("the response omits the key's value");
  reply.swapped = response.swapped();
  reply.revision = reply.swapped ? response.header().revision() : response.current().mod_revision();
}
void FillReply(const v1::CounterResponse& response, Reply& reply) { reply.revision = response.header().revision(); }
void FillReply(const v1::RangeResponse& response, Reply& reply) {
  reply.found = response.count() > 0;
  if (!IsWellFormed(response)) {
    reply.status = absl::InternalError("the page is malformed");
    return;
  }
  for (const KeyView key : PageKeys(response)) reply.revision = std::max(reply.revision, key.mod_revision);
}
void FillReply(const v1::TxnResponse& response, Reply& reply) {
  reply.swapped = response.succeeded();
  reply.revision = response.header().revision();
}

std::string LeaderIn(const std::optional<v1::ErrorDetail>& detail) {
  return detail.has_value() && detail->safe_to_retry() ? detail->leader_address() : "";
}

class DecreeTarget final : public StoreTarget {
 public:
  DecreeTarget(const TargetOptions& options, const ReadOptions& read)
      : StoreTarget(options), read_(read), kv_(MakeStubs<v1::KV>()), admin_(MakeStubs<v1::Admin>()) {
    for (const auto& channel : channels()) {
      // The load generator keeps its channels, so this one is never renewed.
      rpc::EndpointChannel& fixed = pipeline_channels_.emplace_back("", [channel] { return channel; });
      pipelines_.push_back(
          std::make_unique<rpc::Pipeline>(fixed, queue(), clock(), [this](Time when) { expires_.push_back(when); }));
    }
  }

  ~DecreeTarget() override {
    Close();
    for (const auto& pipeline : pipelines_) pipeline->Close();
    for (const auto& pipeline : pipelines_) {
      while (!pipeline->is_closed()) Poll(clock().Now() + kClosePoll);
    }
  }

 private:
  class Pipelined;

  void StartPut(const Request& request, Waiter& waiter) override {
    v1::PipelinedRequest wire;
    v1::PutRequest& put = *wire.mutable_put();
    put.mutable_header()->set_no_forwarding(true);
    put.set_key(request.key);
    put.set_value(request.value.data(), request.value.size());
    Send(request.kind, std::move(wire), waiter);
  }

  void StartGet(const Request& request, Waiter& waiter) override {
    v1::PipelinedRequest wire;
    v1::GetRequest& get = *wire.mutable_get();
    get.set_key(request.key);
    SetReadOptions(request.kind, get);
    Send(request.kind, std::move(wire), waiter);
  }

  void StartSwap(const Request& request, Waiter& waiter) override {
    v1::PipelinedRequest wire;
    v1::CompareAndSwapRequest& swap = *wire.mutable_compare_and_swap();
    swap.mutable_header()->set_no_forwarding(true);
    swap.set_key(request.key);
    swap.set_value(request.value.data(), request.value.size());
    if (request.expected_revision == 0) {
      swap.set_expected_absent(true);
    } else {
      swap.set_expected_mod_revision(request.expected_revision);
    }
    Send(request.kind, std::move(wire), waiter);
  }

  void StartAdd(const Request& request, Waiter& waiter) override {
    v1::PipelinedRequest wire;
    v1::AddRequest& add = *wire.mutable_add();
    add.mutable_header()->set_no_forwarding(true);
    add.set_key(request.key);
    add.mutable_key()->at(request.key.find('/')) = '+';  // Not among the keys that hold other values.
    add.set_amount(1);
    Send(request.kind, std::move(wire), waiter);
  }

  void StartTxn(const Request& request, Waiter& waiter) override {
    v1::PipelinedRequest wire;
    v1::TxnRequest& txn = *wire.mutable_txn();
    txn.mutable_header()->set_no_forwarding(true);
    v1::Compare& compare = *txn.add_compares();
    compare.set_key(request.key);
    compare.set_relation(v1::Compare::RELATION_LESS);
    compare.set_mod_revision(INT64_MAX);
    for (const std::string* key : {&request.key, &request.end}) {
      v1::PutRequest& put = *txn.add_then()->mutable_put();
      put.set_key(*key);
      put.set_value(request.value.data(), request.value.size());
    }
    Send(request.kind, std::move(wire), waiter);
  }

  void StartRange(const Request& request, Waiter& waiter) override {
    v1::PipelinedRequest wire;
    v1::RangeRequest& range = *wire.mutable_range();
    range.set_first(request.key);
    range.set_end(request.end);
    range.set_count_only(request.kind == Kind::kCount);
    SetReadOptions(request.kind, range);
    range.set_packed(!options().unpacked);
    Send(request.kind, std::move(wire), waiter);
  }

  template <typename Read>
  void SetReadOptions(Kind kind, Read& read) const {
    read.set_no_forwarding(IsLed(options(), kind));
    if (kind == Kind::kStaleGet) return read.set_read(v1::READ_MODE_STALE);
    read_.ApplyTo(read);
    if (read_.mode == v1::READ_MODE_AT_LEAST) seen_.ApplyTo(read);
  }

  template <typename Response>
  void Take(const Response& response, Reply& reply) {
    if (read_.mode == v1::READ_MODE_AT_LEAST) seen_.Observe(response.header());
    FillReply(response, reply);
  }
  void Take(const v1::PipelinedResponse& response, Reply& reply) {
    switch (response.response_case()) {
      case v1::PipelinedResponse::kPut:
        return Take(response.put(), reply);
      case v1::PipelinedResponse::kGet:
        return Take(response.get(), reply);
      case v1::PipelinedResponse::kCompareAndSwap:
        return Take(response.compare_and_swap(), reply);
      case v1::PipelinedResponse::kAdd:
        return Take(response.add(), reply);
      case v1::PipelinedResponse::kRange:
        return Take(response.range(), reply);
      case v1::PipelinedResponse::kTxn:
        return Take(response.txn(), reply);
      default:
        reply.status = absl::InternalError("the response is for another kind of request");
    }
  }

  void Send(Kind kind, v1::PipelinedRequest wire, Waiter& waiter);
  void CallUnary(Kind kind, const v1::PipelinedRequest& wire, Waiter& waiter) {
    const auto fill = [this](const auto& response, Reply& reply) { Take(response, reply); };
    switch (wire.request_case()) {
      case v1::PipelinedRequest::kPut:
        return Ask<v1::PutResponse>(kv_, kind, &Stub::PrepareAsyncPut, wire.put(), waiter, fill);
      case v1::PipelinedRequest::kGet:
        return Ask<v1::GetResponse>(kv_, kind, &Stub::PrepareAsyncGet, wire.get(), waiter, fill);
      case v1::PipelinedRequest::kAdd:
        return Ask<v1::CounterResponse>(kv_, kind, &Stub::PrepareAsyncAdd, wire.add(), waiter, fill);
      case v1::PipelinedRequest::kRange:
        return Ask<v1::RangeResponse>(kv_, kind, &Stub::PrepareAsyncRange, wire.range(), waiter, fill);
      case v1::PipelinedRequest::kTxn:
        return Ask<v1::TxnResponse>(kv_, kind, &Stub::PrepareAsyncTxn, wire.txn(), waiter, fill);
      default:
        return Ask<v1::CompareAndSwapResponse>(kv_, kind, &Stub::PrepareAsyncCompareAndSwap, wire.compare_and_swap(),
                                               waiter, fill);
    }
  }

  void Flush() override {
    const bool any_due =
        std::any_of(expires_.begin(), expires_.end(), [now = clock().Now()](Time when) { return when <= now; });
    if (any_due) expires_.clear();
    for (const auto& pipeline : pipelines_) {
      if (any_due) pipeline->Expire();
      pipeline->Flush();
    }
  }

  StatusOr<bool> Leads(size_t endpoint, Duration timeout) override {
    grpc::ClientContext context;
    LimitTime(context, timeout);
    v1::NodeStatusResponse status;
    RETURN_IF_ERROR(ToStatus(admin_[ChannelTo(endpoint)]->NodeStatus(&context, v1::NodeStatusRequest(), &status)));
    return status.role() == "leader";
  }

  std::string LeaderNamedBy(const Call& call) const override { return LeaderIn(rpc::ReadErrorDetail(call.context)); }

  const ReadOptions read_;
  Consistency seen_;  // At-least reads ask for the newest state that any request has seen.
  const std::vector<std::unique_ptr<Stub>> kv_;
  const std::vector<std::unique_ptr<v1::Admin::Stub>> admin_;
  std::list<rpc::EndpointChannel> pipeline_channels_;
  std::vector<std::unique_ptr<rpc::Pipeline>> pipelines_;  // one for each channel
  std::vector<Time> expires_;                              // when pipelines want to be asked what has expired
};

// A request in a pipeline; deletes itself once its end has been told.
class DecreeTarget::Pipelined final : public rpc::Pipeline::Request {
 public:
  Pipelined(DecreeTarget& target, bool is_led, v1::PipelinedRequest wire, Waiter& waiter)
      : target_(target), is_led_(is_led), asked_(target.leader()), wire_(std::move(wire)), waiter_(waiter) {}

 private:
  void Fill(v1::PipelinedRequest& wire) override {
    wire_.set_id(wire.id());
    wire_.set_time_left_us(wire.time_left_us());
    wire.Swap(&wire_);
  }

  void OnAnswer(v1::PipelinedResponse& answer) override {
    Reply reply;
    target_.Take(answer, reply);
    End(reply);
  }

  void OnFailure(rpc::AttemptEnd end) override {
    Reply reply{.status = ToStatus(end.status)};
    if (is_led_) reply.is_redirected = target_.OnLeaderFailed(reply.status, LeaderIn(end.detail), asked_);
    End(reply);
  }

  void End(const Reply& reply) {
    const std::unique_ptr<Pipelined> owner(this);
    if (!target_.is_closing()) waiter_.OnReply(reply);
  }

  DecreeTarget& target_;
  const bool is_led_;
  const size_t asked_;
  v1::PipelinedRequest wire_;
  Waiter& waiter_;
};

void DecreeTarget::Send(Kind kind, v1::PipelinedRequest wire, Waiter& waiter) {
  if (options().unary) return CallUnary(kind, wire, waiter);
  rpc::Pipeline& pipeline = *pipelines_[ChannelFor(kind)];
  pipeline.SendLater(*new Pipelined(*this, IsLed(options(), kind), std::move(wire), waiter),
                     clock().Now() + options().timeout);
}

}  // namespace

std::unique_ptr<Target> MakeDecreeTarget(const TargetOptions& options, const ReadOptions& read) {
  return std::make_unique<DecreeTarget>(options, read);
}

}  // namespace decree::bench
