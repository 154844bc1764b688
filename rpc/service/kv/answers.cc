#include "rpc/service/kv/answers.h"

#include <algorithm>
#include <span>
#include <string>
#include <utility>

#include "kv/error_reason.h"
#include "kv/result.h"
#include "rpc/service/auth/auth_errors.h"

namespace decree::rpc {
namespace {

using absl::StatusCode;

constexpr uint32_t kFullRetryMs = 20;
constexpr uint32_t kTooManyRetryMs = 1000;

template <typename Message>
void FillNumbers(const v1::CommandResult& result, Message& message) {
  if (result.found()) message.set_old_number(result.numbers().before());
  message.set_new_number(result.numbers().after());
}

void FillEnd(const v1::CommandResult& result, v1::OutcomeResponse& response) {
  if (result.refusal() == v1::CommandResult::REFUSAL_NONE) {
    response.set_state(v1::OutcomeResponse::STATE_ANSWERED);
    v1::RequestAnswer& answer = *response.mutable_answer();
    answer.set_revision(result.revision());
    answer.set_changed(result.changed());
    answer.set_version(result.version());
    answer.set_deleted(result.range().keys());
    answer.set_lease(result.leases().granted());
    if (result.has_numbers()) FillNumbers(result, answer);
    if (result.has_txn()) FillResponse(result, *answer.mutable_txn());
  } else if (result.refusal() == v1::CommandResult::REFUSAL_SETTLED) {
    response.set_state(v1::OutcomeResponse::STATE_SETTLED);
  } else {
    response.set_state(v1::OutcomeResponse::STATE_REFUSED);
    response.set_refusal(RefusalOf(result).text);
  }
}

// ---- Transactions ----

using Step = v1::TransactionResult::Step;

void FillStep(const Step& step, v1::TxnResult& told) {
  const v1::CommandResult& result = step.result();
  switch (step.operation()) {
    case v1::Command::kPut:
      return FillResponse(result, *told.mutable_put());
    case v1::Command::kDelete:
      return FillResponse(result, *told.mutable_delete_());
    case v1::Command::kDeleteRange:
      return FillResponse(result, *told.mutable_delete_range());
    case v1::Command::kCompareAndSwap:
      return FillResponse(result, *told.mutable_put_if_absent());
    case v1::Command::kCounter:
      return FillResponse(result, *told.mutable_counter());
    case v1::Command::kAppend:
      return FillResponse(result, *told.mutable_append());
    case v1::Command::kGet:
      return told.mutable_get()->set_found(result.found());
    case v1::Command::kRange:
      told.mutable_range()->set_count(result.listing().count());
      told.mutable_range()->set_total(result.listing().total());
      return told.mutable_range()->set_next(result.listing().next());
    case v1::Command::kTxn:
      return FillResponse(result, *told.mutable_txn());
    default:
      return;
  }
}

// Where the next record of a step goes; null if it tells none.
v1::KeyValue* NextRecordOf(v1::TxnResult& told) {
  switch (told.result_case()) {
    case v1::TxnResult::kPut:
      return told.mutable_put()->mutable_previous();
    case v1::TxnResult::kDelete:
      return told.mutable_delete_()->mutable_previous();
    case v1::TxnResult::kDeleteRange:
      return told.mutable_delete_range()->add_previous();
    case v1::TxnResult::kPutIfAbsent:
      return told.mutable_put_if_absent()->mutable_current();
    case v1::TxnResult::kCounter:
      return told.mutable_counter()->mutable_previous();
    case v1::TxnResult::kAppend:
      return told.mutable_append()->mutable_previous();
    case v1::TxnResult::kGet:
      return told.mutable_get()->mutable_kv();
    case v1::TxnResult::kRange:
      return told.mutable_range()->add_kvs();
    default:
      return nullptr;
  }
}

// Gives each step its records, from the front of those that are `left`.
void HandOut(const v1::TransactionResult& txn, std::span<v1::KeyValue>& left, v1::TxnResponse& response) {
  for (int i = 0; i < txn.steps_size(); ++i) {
    const Step& step = txn.steps(i);
    v1::TxnResult& told = *response.mutable_results(i);
    if (told.has_txn()) HandOut(step.result().txn(), left, *told.mutable_txn());
    const std::span<v1::KeyValue> own = left.first(std::min<size_t>(step.records(), left.size()));
    left = left.subspan(own.size());
    for (v1::KeyValue& record : own) {
      if (step.result().listing().keys_only()) std::string().swap(*record.mutable_value());
      if (v1::KeyValue* const place = NextRecordOf(told)) *place = std::move(record);
    }
  }
}

// ---- Refusals ----

v1::ErrorDetail::Reason ToWire(kv::ErrorReason reason) {
  switch (reason) {
    case kv::ErrorReason::kCompacted:
      return v1::ErrorDetail::REASON_COMPACTED;
    case kv::ErrorReason::kFutureRevision:
      return v1::ErrorDetail::REASON_FUTURE_REVISION;
    case kv::ErrorReason::kTooLarge:
      return v1::ErrorDetail::REASON_TOO_LARGE;
    case kv::ErrorReason::kTooManyOperations:
      return v1::ErrorDetail::REASON_TOO_MANY_OPERATIONS;
    case kv::ErrorReason::kDuplicateKey:
      return v1::ErrorDetail::REASON_DUPLICATE_KEY;
    case kv::ErrorReason::kNone:
      break;
  }
  return v1::ErrorDetail::REASON_UNSPECIFIED;
}

Failure SessionRefusal(StatusCode code, std::string text, v1::ErrorDetail::Reason reason) {
  Failure failure = NotExecuted(code, std::move(text));
  failure.detail.set_reason(reason);
  return failure;
}

// The error for a request of which an earlier copy may have been carried out.
Failure LostInSession(std::string text, v1::ErrorDetail::Reason reason) {
  Failure failure = OutcomeUnknown(StatusCode::kFailedPrecondition, std::move(text));
  failure.detail.set_reason(reason);
  return failure;
}

// The error for a write that has found the keys other than it requires.
Failure Unmet(v1::ErrorDetail::Reason reason, std::string text, const v1::CommandResult& result) {
  if (result.refused_operation() != 0) text = StrCat("operation ", result.refused_operation(), ": ", text);
  Failure failure = NotExecuted(StatusCode::kFailedPrecondition, std::move(text));
  failure.detail.set_reason(reason);
  failure.detail.set_refused_operation(result.refused_operation());
  failure.detail.set_current_number(result.numbers().before());
  failure.detail.set_keys_within_budget(result.range().keys());
  if (result.has_guard_key()) {
    v1::KeyValue& key = *failure.detail.mutable_guard_key();
    key.set_create_revision(result.guard_key().create_revision());
    key.set_mod_revision(result.guard_key().mod_revision());
    key.set_version(result.guard_key().version());
  }
  return failure;
}

// Nothing if the refusal is not one of feature level 7.
std::optional<Failure> LeaseRefusalOf(const v1::CommandResult& result) {
  using Detail = v1::ErrorDetail;
  const auto not_found = [&](Detail::Reason reason, const char* text) {
    Failure failure = Unmet(reason, text, result);
    failure.code = StatusCode::kNotFound;
    return failure;
  };
  switch (result.refusal()) {
    case v1::CommandResult::REFUSAL_LEASE_NOT_FOUND:
      return not_found(Detail::REASON_LEASE_NOT_FOUND, "the lease has expired, was revoked, or never existed");
    case v1::CommandResult::REFUSAL_KEY_NOT_FOUND:
      return not_found(Detail::REASON_KEY_NOT_FOUND, "the key does not exist, so it has no value or lease to keep");
    case v1::CommandResult::REFUSAL_LEASE_EXISTS:
      return Unmet(Detail::REASON_LEASE_EXISTS, "a lease with this id exists; let the cluster choose the id", result);
    case v1::CommandResult::REFUSAL_LEASE_FULL:
      return Unmet(Detail::REASON_LEASE_FULL,
                   "the lease is at its limit of 10,000 keys or 1 MiB of key names; use another lease", result);
    case v1::CommandResult::REFUSAL_TOO_MANY_LEASES:
      return Unmet(Detail::REASON_TOO_MANY_LEASES,
                   "the cluster is at its limit of 200,000 leases; revoke some, or let keys share a lease", result);
    default:
      return std::nullopt;
  }
}

std::string GuardText(const v1::CommandResult& result) {
  if (!result.has_guard_key()) return "the guard failed: its key does not exist";
  return StrCat("the guard failed: its key was created at revision ", result.guard_key().create_revision());
}

}  // namespace

void FillHeader(paxos::NodeId node, const ReadToken& state, uint64_t epoch, v1::ResponseHeader& header) {
  header.set_node(node.value());
  header.set_revision(state.revision);
  header.set_store_epoch(epoch);
  header.set_token(state.Encode());
}

void FillResponse(const v1::CommandResult& result, v1::PutResponse& response) {
  response.set_version(result.version());
}

void FillResponse(const v1::CommandResult& result, v1::DeleteResponse& response) {
  response.set_deleted(result.changed());
}

void FillResponse(const v1::CommandResult& result, v1::CompareAndSwapResponse& response) {
  response.set_swapped(result.changed());
  response.set_version(result.version());
}

void FillResponse(const v1::CommandResult& result, v1::CompareAndDeleteResponse& response) {
  response.set_deleted(result.changed());
}

void FillResponse(const v1::CommandResult& result, v1::DeleteRangeResponse& response) {
  response.set_deleted(result.range().keys());
  response.set_next(result.range().next());
}

void FillResponse(const v1::CommandResult& result, v1::GrantLeaseResponse& response) {
  response.set_lease(result.leases().granted());
  if (!result.leases().ttls_ms().empty()) response.set_ttl_ms(result.leases().ttls_ms(0));
}

void FillResponse(const v1::CommandResult& result, v1::RevokeLeaseResponse& response) {
  response.set_deleted(result.range().keys());
}

void FillResponse(const v1::CommandResult& result, v1::PutIfAbsentResponse& response) {
  response.set_created(result.changed());
}

void FillResponse(const v1::CommandResult& result, v1::CounterResponse& response) {
  FillNumbers(result, response);
  response.set_version(result.version());
}

void FillResponse(const v1::CommandResult& result, v1::AppendResponse& response) {
  if (result.found()) response.set_old_length(static_cast<uint32_t>(result.numbers().before()));
  response.set_new_length(static_cast<uint32_t>(result.numbers().after()));
  response.set_version(result.version());
}

void FillResponse(const v1::CommandResult& result, v1::TxnResponse& response) {
  response.set_succeeded(result.txn().succeeded());
  for (const Step& step : result.txn().steps()) FillStep(step, *response.add_results());
}

void FillResponse(const v1::CommandResult& result, v1::CompactResponse& response) {
  response.set_oldest_revision(result.oldest_revision());
  response.set_changed(result.changed());
}

void FillResponse(const v1::CommandResult& result, v1::OpenSessionResponse& response) {
  response.set_session(result.session());
}

void FillResponse(const v1::CommandResult&, v1::CloseSessionResponse&) {}

void FillResponse(const v1::CommandResult& result, v1::OutcomeResponse& response) {
  FillEnd(result.settled(), response);
}

void FillResponse(kv::RequestFate fate, const v1::CommandResult& result, v1::OutcomeResponse& response) {
  switch (fate) {
    case kv::RequestFate::kEnded:
      return FillEnd(result, response);
    case kv::RequestFate::kBelowFloor:
      return response.set_state(v1::OutcomeResponse::STATE_FORGOTTEN);
    case kv::RequestFate::kNotYet:
    case kv::RequestFate::kUnknownSession:
      return response.set_state(v1::OutcomeResponse::STATE_NOT_YET);
  }
}

void TellRecords(const v1::CommandResult&, Records records, v1::DeleteRangeResponse& response) {
  if (!records.has_value()) return response.set_previous_omitted(true);
  for (v1::KeyValue& record : *records) *response.add_previous() = std::move(record);
}

void TellRecords(const v1::CommandResult& result, Records records, v1::TxnResponse& response) {
  if (!records.has_value()) return response.set_records_omitted(true);
  std::span<v1::KeyValue> left(*records);
  HandOut(result.txn(), left, response);
}

void TellRecords(const v1::CommandResult& result, Records records, v1::OutcomeResponse& response) {
  const v1::CommandResult& telling = kv::Telling(result);
  v1::RequestAnswer& answer = *response.mutable_answer();
  if (answer.has_txn()) return TellRecords(telling, std::move(records), *answer.mutable_txn());
  if (!records.has_value() || !telling.has_range()) return TellRecords(telling, std::move(records), answer);
  for (v1::KeyValue& record : *records) *answer.add_deleted_kvs() = std::move(record);
}

Failure RejectionOf(const Status& status) {
  Failure failure = NotExecuted(status.code(), std::string(status.message()));
  failure.detail.set_reason(ToWire(kv::ReasonOf(status)));
  return failure;
}

Failure TooLarge(const std::string& text) { return RejectionOf(kv::TooLargeError(text)); }

Failure NoRoomForRead() { return Overloaded(kNoRoomForAnswer, kNotServed); }

Failure RefusalOf(const v1::CommandResult& result) {
  if (std::optional<Failure> failure = LeaseRefusalOf(result)) return *std::move(failure);
  if (std::optional<Failure> failure = AuthRefusalOf(result.refusal())) return *std::move(failure);
  using Detail = v1::ErrorDetail;
  switch (result.refusal()) {
    case v1::CommandResult::REFUSAL_GUARD:
      return Unmet(Detail::REASON_GUARD, GuardText(result), result);
    case v1::CommandResult::REFUSAL_NOT_A_NUMBER:
      return Unmet(Detail::REASON_NOT_A_NUMBER,
                   "the key is not a counter: its value must be a 64-bit decimal number, without spaces or a line end",
                   result);
    case v1::CommandResult::REFUSAL_OUT_OF_BOUNDS:
      return Unmet(Detail::REASON_OUT_OF_BOUNDS,
                   StrCat("the counter is at ", result.numbers().before(), ", and the sum would be out of bounds"),
                   result);
    case v1::CommandResult::REFUSAL_TOO_LONG:
      return Unmet(Detail::REASON_OUT_OF_BOUNDS,
                   StrCat("the value has ", result.numbers().before(), " bytes, and would grow beyond its limit"),
                   result);
    case v1::CommandResult::REFUSAL_OVER_BUDGET:
      return Unmet(Detail::REASON_OVER_BUDGET,
                   StrCat("only the first ", result.range().keys(),
                          " keys of the range are within the budget of keys and bytes; delete it in parts"),
                   result);
    case v1::CommandResult::REFUSAL_TRANSACTION_OVER_BUDGET:
      return Unmet(Detail::REASON_OVER_BUDGET,
                   "the transaction would touch more keys or bytes than its budget, which is 10,000 keys and 1 MiB "
                   "unless it asks for less; narrow its ranges, or split it",
                   result);
    case v1::CommandResult::REFUSAL_LIMIT:
      return TooLarge("a key or value is over the limit of the store");
    case v1::CommandResult::REFUSAL_REVISION:
      return RejectionOf(kv::WithReason(
          absl::OutOfRangeError(StrCat("the revision does not exist yet; the newest is ", result.revision())),
          kv::ErrorReason::kFutureRevision));
    case v1::CommandResult::REFUSAL_SESSION_UNKNOWN:
      return LostInSession("the session has expired or was closed", Detail::REASON_SESSION_UNKNOWN);
    case v1::CommandResult::REFUSAL_BELOW_FLOOR:
      return LostInSession("the request's number is below the session's first_unanswered, so its result was discarded",
                           Detail::REASON_BELOW_FLOOR);
    case v1::CommandResult::REFUSAL_SESSION_FULL: {
      Failure failure = SessionRefusal(
          StatusCode::kResourceExhausted,
          "the session is full: the request's number is too far above first_unanswered, or too many responses are "
          "stored; raise first_unanswered, and send the request again under the same number",
          Detail::REASON_SESSION_FULL);
      failure.detail.set_retry_after_ms(kFullRetryMs);
      return failure;
    }
    case v1::CommandResult::REFUSAL_NUMBER_REUSED:
      return SessionRefusal(StatusCode::kInvalidArgument, "another request of the session has already used this number",
                            Detail::REASON_NUMBER_REUSED);
    case v1::CommandResult::REFUSAL_SETTLED:
      return SessionRefusal(StatusCode::kAborted,
                            "the request was cancelled by an Outcome call with settle before it arrived",
                            Detail::REASON_SETTLED);
    case v1::CommandResult::REFUSAL_TOO_MANY_SESSIONS: {
      Failure failure =
          SessionRefusal(StatusCode::kResourceExhausted,
                         "the cluster is at its limit of sessions; reuse sessions, or try again when some have expired",
                         Detail::REASON_TOO_MANY_SESSIONS);
      failure.detail.set_retry_after_ms(kTooManyRetryMs);
      return failure;
    }
    default:
      return NotExecuted(StatusCode::kInvalidArgument,
                         "the store does not know this command; run the same version of decreed on all nodes");
  }
}

bool IsVerdict(const Failure& failure) {
  switch (failure.detail.reason()) {
    case v1::ErrorDetail::REASON_GUARD:
    case v1::ErrorDetail::REASON_NOT_A_NUMBER:
    case v1::ErrorDetail::REASON_OUT_OF_BOUNDS:
    case v1::ErrorDetail::REASON_OVER_BUDGET:
    case v1::ErrorDetail::REASON_NUMBER_REUSED:
    case v1::ErrorDetail::REASON_SETTLED:
    case v1::ErrorDetail::REASON_BELOW_FLOOR:
    case v1::ErrorDetail::REASON_LEASE_NOT_FOUND:
    case v1::ErrorDetail::REASON_LEASE_EXISTS:
    case v1::ErrorDetail::REASON_LEASE_FULL:
    case v1::ErrorDetail::REASON_TOO_MANY_LEASES:
    case v1::ErrorDetail::REASON_KEY_NOT_FOUND:
      return true;
    default:
      return false;
  }
}

}  // namespace decree::rpc
