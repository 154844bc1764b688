#pragma once
// Turns results of the state machine into responses for clients.

#include <optional>
#include <string>
#include <utility>

#include "decree/v1/coordination.pb.h"
#include "decree/v1/kv.pb.h"
#include "decree/v1/log.pb.h"
#include "kv/sessions/sessions.h"
#include "kv/view.h"
#include "paxos/base/ids.h"
#include "rpc/common/failure.h"
#include "rpc/common/read_token.h"

namespace decree::rpc {

// Fills the header of a response. `node` has carried the request out; `revision` and `epoch` are those of its state.
void FillHeader(paxos::NodeId node, const ReadToken& state, uint64_t epoch, v1::ResponseHeader& header);

// Fill in everything but the header and records. `result` must not be a refusal.
void FillResponse(const v1::CommandResult& result, v1::PutResponse& response);
void FillResponse(const v1::CommandResult& result, v1::DeleteResponse& response);
void FillResponse(const v1::CommandResult& result, v1::CompareAndSwapResponse& response);
void FillResponse(const v1::CommandResult& result, v1::CompareAndDeleteResponse& response);
void FillResponse(const v1::CommandResult& result, v1::DeleteRangeResponse& response);
void FillResponse(const v1::CommandResult& result, v1::PutIfAbsentResponse& response);
void FillResponse(const v1::CommandResult& result, v1::CounterResponse& response);
void FillResponse(const v1::CommandResult& result, v1::AppendResponse& response);
void FillResponse(const v1::CommandResult& result, v1::TxnResponse& response);
void FillResponse(const v1::CommandResult& result, v1::CompactResponse& response);
void FillResponse(const v1::CommandResult& result, v1::GrantLeaseResponse& response);
void FillResponse(const v1::CommandResult& result, v1::RevokeLeaseResponse& response);
void FillResponse(const v1::CommandResult& result, v1::OpenSessionResponse& response);
void FillResponse(const v1::CommandResult& result, v1::CloseSessionResponse& response);
void FillResponse(const v1::CommandResult& result, v1::OutcomeResponse& response);
// Tells what is known of an earlier request whose session exists. `result` is that request's result, if it has one.
void FillResponse(kv::RequestFate fate, const v1::CommandResult& result, v1::OutcomeResponse& response);

// Fill in the records that `result` tells, after `FillResponse`. Without them, the response says that they are omitted.
using Records = std::optional<kv::Records>;
void TellRecords(const v1::CommandResult& result, Records records, v1::DeleteRangeResponse& response);
void TellRecords(const v1::CommandResult& result, Records records, v1::TxnResponse& response);
void TellRecords(const v1::CommandResult& result, Records records, v1::OutcomeResponse& response);
// For all other responses, which have a field for one record at most.
template <typename Response>
void TellRecords(const v1::CommandResult&, Records records, Response& response) {
  const bool has_record = records.has_value() && !records->empty();
  if constexpr (requires { response.has_current(); }) {
    response.set_current_omitted(!has_record);
    if (has_record) *response.mutable_current() = std::move(records->front());
  } else if constexpr (requires { response.has_previous(); }) {
    response.set_previous_omitted(!has_record);
    if (has_record) *response.mutable_previous() = std::move(records->front());
  }
}

// The error for a request that `status` rejects, with the reason code that the status carries (kv/error_reason.h).
Failure RejectionOf(const Status& status);
Failure TooLarge(const std::string& text);
// The error for a read whose answer has found no room in time.
Failure NoRoomForRead();
// Turns a refusal by the state machine into an error for the client.
Failure RefusalOf(const v1::CommandResult& result);
// Whether the failure comes from the state machine and holds for every copy of the request. Any other failure says
// nothing about an earlier copy, which may still be applied.
bool IsVerdict(const Failure& failure);

}  // namespace decree::rpc
