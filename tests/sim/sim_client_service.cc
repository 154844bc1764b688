// The part of SimClient that sends requests through a node's key-value service, as a real client does.

#include <limits>
#include <utility>

#include <glog/logging.h>

#include "rpc/common/read_token.h"
#include "rpc/service/kv/answers.h"
#include "rpc/service/kv/commands.h"
#include "tests/sim/sim_client.h"
#include "tests/support/random_requests.h"

namespace decree::sim {
namespace {

using Detail = v1::ErrorDetail;

check::Cell CellOf(const v1::KeyValue& kv) {
  return {.value = kv.value(),
          .create_revision = kv.create_revision(),
          .mod_revision = kv.mod_revision(),
          .version = kv.version()};
}

v1::PutRequest RequestOf(const v1::PutOperation& put) {
  v1::PutRequest request;
  request.set_key(put.key());
  request.set_value(put.value());
  request.set_return_previous(put.return_previous());
  return request;
}

v1::DeleteRequest RequestOf(const v1::DeleteOperation& del) {
  v1::DeleteRequest request;
  request.set_key(del.key());
  request.set_return_previous(del.return_previous());
  return request;
}

v1::CompareAndSwapRequest RequestOf(const v1::CompareAndSwapOperation& swap) {
  v1::CompareAndSwapRequest request;
  request.set_key(swap.key());
  request.set_value(swap.value());
  if (swap.has_expected_value()) request.set_expected_value(swap.expected_value());
  if (swap.has_expected_version()) request.set_expected_version(swap.expected_version());
  if (swap.has_expected_mod_revision()) request.set_expected_mod_revision(swap.expected_mod_revision());
  if (swap.has_expected_absent()) request.set_expected_absent(true);
  return request;
}

// The service may omit the previous record for other reasons than a compaction, so any revision excuses that.
WriteAnswer Rebuild(const v1::ResponseHeader& header, bool changed, uint64_t version, const v1::KeyValue& previous,
                    bool is_omitted) {
  WriteAnswer answer{.oldest = std::numeric_limits<uint64_t>::max(), .is_verbatim = false};
  if (previous.version() != 0) answer.previous = CellOf(previous);
  answer.result.set_revision(header.revision());
  answer.result.set_changed(changed);
  answer.result.set_version(version);
  answer.result.set_found(answer.previous.has_value() || is_omitted);
  return answer;
}

WriteAnswer AnswerOf(const v1::PutResponse& put) {
  return Rebuild(put.header(), true, put.version(), put.previous(), put.previous_omitted());
}

WriteAnswer AnswerOf(const v1::DeleteResponse& del) {
  return Rebuild(del.header(), del.deleted(), 0, del.previous(), del.previous_omitted());
}

WriteAnswer AnswerOf(const v1::CompareAndSwapResponse& swap) {
  return Rebuild(swap.header(), swap.swapped(), swap.version(), swap.current(), swap.current_omitted());
}

v1::GetRequest GetRequestOf(const std::string& key, const rpc::ReadDemand& demand, uint64_t cluster_id) {
  v1::GetRequest request;
  request.set_key(key);
  request.set_read(demand.mode);
  v1::Freshness& freshness = *request.mutable_freshness();
  if (demand.mode == v1::READ_MODE_AT_LEAST || demand.revision != 0) {
    freshness.set_at_least(rpc::ReadToken{rpc::ReadToken::TagOf(cluster_id), demand.revision}.Encode());
  }
  freshness.set_staleness_max_us(demand.staleness_max / std::chrono::microseconds(1));
  freshness.set_or_linearizable(demand.or_linearizable);
  return request;
}

}  // namespace

bool SimClient::UsesService(const Call& call, const SimNode& node) {
  if (!world_.swarm.uses_service) return false;
  // The final checks have a time limit, which waiting at nodes that will never have a leader would use up.
  const paxos::Replica& replica = node.node().replica();
  if (call.is_at_last) return replica.leader() != paxos::kNoNode;
  // A token names its cluster.
  return replica.has_begun() || call.demand.mode == v1::READ_MODE_LINEARIZABLE;
}

CallOptions SimClient::DrawCallOptions(const CallPtr& call) {
  CallOptions options{.client = id_, .timeout = Seconds(2), .is_pipelined = id_ % 3 == 0};
  if (call->is_at_last) return options;
  if (random_.Chance(0.15)) options.timeout = random_.Between(Milliseconds(5), Milliseconds(500));
  if (random_.Chance(0.5)) {
    options.is_cancelled = [call, attempt = call->attempt] { return call->finished || call->attempt != attempt; };
  }
  return options;
}

void SimClient::SendReadToService(const CallPtr& call, SimNode& node) {
  v1::GetRequest request = GetRequestOf(EntryOf(*call).key, call->demand, node.node().replica().meeting().ClusterId());
  request.set_no_forwarding(random_.Chance(0.1));
  const auto respond = [this, call, attempt = call->attempt, &node](const rpc::Failure* failure,
                                                                    const v1::GetResponse& response) {
    if (failure != nullptr)
      return Return(node, [this, call, attempt, failure = *failure] { OnFailure(call, attempt, failure); });
    KeyReading reading{.revision = response.header().revision()};
    if (response.found()) reading.cell = CellOf(response.kv());
    std::optional<Duration> staleness;
    if (response.header().has_staleness_us()) staleness = std::chrono::microseconds(response.header().staleness_us());
    if (DrawsModelled()) check::ExpectRandomRead(random_, world_.oracle.model(), *node.view());
    Return(node,
           [this, call, reading, staleness, process = node.life()] { OnReading(call, reading, staleness, process); });
  };
  node.Do([request, options = DrawCallOptions(call), respond, &node](paxos::Node&) {
    node.service().Serve<v1::GetRequest, v1::GetResponse>(request, options, respond);
  });
}

void SimClient::SendWriteToService(const CallPtr& call, SimNode& node) {
  const v1::Command& command = call->command;
  if (EntryOf(*call).kind == check::OperationKind::kModelled) {
    // The model also draws invalid commands, which only a faulty node would propose.
    return rpc::Check(command).ok() ? SendCommand(call, node) : SendWrite(call, node);
  }
  if (command.has_put()) return SendRequest<v1::PutRequest, v1::PutResponse>(call, node, RequestOf(command.put()));
  if (command.has_delete_())
    return SendRequest<v1::DeleteRequest, v1::DeleteResponse>(call, node, RequestOf(command.delete_()));
  SendRequest<v1::CompareAndSwapRequest, v1::CompareAndSwapResponse>(call, node, RequestOf(command.compare_and_swap()));
}

template <typename Request, typename Response>
void SimClient::SendRequest(const CallPtr& call, SimNode& node, Request request) {
  v1::RequestHeader& header = *request.mutable_header();
  header.set_session(call->command.session());
  header.set_number(call->command.number());
  header.set_first_unanswered(call->command.first_unanswered());
  header.set_no_forwarding(random_.Chance(0.1));
  const auto respond = [this, call, attempt = call->attempt, &node](const rpc::Failure* failure,
                                                                    const Response& response) {
    if (failure != nullptr)
      return Return(node, [this, call, attempt, failure = *failure] { OnFailure(call, attempt, failure); });
    Return(node, [this, call, attempt, answer = AnswerOf(response)] { OnResult(call, attempt, answer); });
  };
  node.Do([request, options = DrawCallOptions(call), respond, &node](paxos::Node&) {
    node.service().Serve<Request, Response>(request, options, respond);
  });
}

// The model judges commands and their results, which is the form in which nodes forward writes.
void SimClient::SendCommand(const CallPtr& call, SimNode& node) {
  v1::ForwardedWrite write;
  write.set_command(world_.AsSystem(call->command));
  write.set_time_left_us(DrawCallOptions(call).timeout / std::chrono::microseconds(1));
  write.set_client(id_);
  const auto respond = [this, call, attempt = call->attempt, &node](const v1::ForwardAnswer& wire) {
    if (wire.has_error()) {
      return Return(node, [this, call, attempt, failure = rpc::Failure::FromRequestError(wire.error())] {
        OnFailure(call, attempt, failure);
      });
    }
    const WriteAnswer answer = node.ReadAnswer(wire.result());
    if (answer.result.has_range() || answer.result.has_txn())
      world_.oracle.model().ExpectRecords(*node.view(), answer.result);
    Return(node, [this, call, attempt, answer] { OnResult(call, attempt, answer); });
  };
  node.Do([write, respond, &node, from = paxos::NodeId(1000 + id_)](paxos::Node&) {
    node.service().ServeForwarded(from, write, respond);
  });
}

void SimClient::OnFailure(const CallPtr& call, uint32_t attempt, const rpc::Failure& failure) {
  const Detail& detail = failure.detail;
  world_.trace.Print([&](auto& out) {
    out << 'c' << id_ << " hears of attempt " << attempt << ": " << failure.text << " for " << EntryOf(*call);
  });
  world_.trace.Count(StrCat("service: ", Detail::Reason_Name(detail.reason())));
  if (call->finished || detail.reason() == Detail::REASON_SETTLED) return;
  const bool is_invalid = failure.code == absl::StatusCode::kInvalidArgument ||
                          detail.reason() == Detail::REASON_BELOW_FLOOR ||
                          detail.reason() == Detail::REASON_FOREIGN_TOKEN;
  CHECK(!is_invalid) << "a valid request was rejected: " << failure.text << " for " << EntryOf(*call);
  if (failure.code == absl::StatusCode::kUnavailable) {
    const bool has_hint = detail.leader() != 0 && detail.leader() <= nodes_.size();
    preferred_ = has_hint ? detail.leader() - 1 : random_.Below(nodes_.size());
  }
  if (detail.outcome() != Detail::OUTCOME_NOT_EXECUTED) {
    call->may_be_proposed = true;
    return detail.reason() == Detail::REASON_SESSION_UNKNOWN ? OnSessionUnknown(call) : OnTimeout(call, attempt);
  }
  // Some clients believe the first "not executed", so that the history can prove it wrong.
  const bool gives_up = rpc::IsVerdict(failure) || (!call->is_at_last && random_.Chance(0.2));
  gives_up && call->attempt == attempt ? GiveUp(call) : Retry(call, attempt);
}

}  // namespace decree::sim
