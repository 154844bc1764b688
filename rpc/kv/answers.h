#pragma once
// Turns results of the state machine into responses for clients.

#include <optional>
#include <type_traits>
#include <utility>
#include <vector>

#include "decree/v1/kv.pb.h"
#include "decree/v1/log.pb.h"
#include "kv/sessions/sessions.h"
#include "paxos/base/ids.h"
#include "rpc/failure.h"

namespace decree::rpc {

// Fills the header of a response. `node` has carried the request out; `revision` and `epoch` are those of its state.
void FillHeader(paxos::NodeId node, uint64_t revision, uint64_t epoch, v1::ResponseHeader& header);

// Fill in everything but the header and the key's previous record. `result` must not be a refusal.
void FillResponse(const v1::CommandResult& result, v1::PutResponse& response);
void FillResponse(const v1::CommandResult& result, v1::DeleteResponse& response);
void FillResponse(const v1::CommandResult& result, v1::CompareAndSwapResponse& response);
void FillResponse(const v1::CommandResult& result, v1::CompareAndDeleteResponse& response);
void FillResponse(const v1::CommandResult& result, v1::DeleteRangeResponse& response);
void FillResponse(const v1::CommandResult& result, v1::PutIfAbsentResponse& response);
void FillResponse(const v1::CommandResult& result, v1::CounterResponse& response);
void FillResponse(const v1::CommandResult& result, v1::AppendResponse& response);
void FillResponse(const v1::CommandResult& result, v1::CompactResponse& response);
void FillResponse(const v1::CommandResult& result, v1::OpenSessionResponse& response);
void FillResponse(const v1::CommandResult& result, v1::CloseSessionResponse& response);
void FillResponse(const v1::CommandResult& result, v1::OutcomeResponse& response);
// Tells what is known of an earlier request whose session exists. `result` is that request's result, if it has one.
void FillResponse(kv::RequestFate fate, const v1::CommandResult& result, v1::OutcomeResponse& response);

// Fills in the key's previous record, where the response has a field for it. Without the record, the response says that
// it was omitted.
template <typename Response>
void TellPrevious(std::optional<v1::KeyValue> previous, Response& response) {
  if constexpr (std::is_same_v<Response, v1::OutcomeResponse>) {
    TellPrevious(std::move(previous), *response.mutable_answer());
  } else if constexpr (requires { response.has_current(); }) {
    response.set_current_omitted(!previous.has_value());
    if (previous.has_value()) *response.mutable_current() = *std::move(previous);
  } else if constexpr (requires { response.previous_omitted(); }) {
    response.set_previous_omitted(!previous.has_value());
    if constexpr (requires { response.has_previous(); }) {
      if (previous.has_value()) *response.mutable_previous() = *std::move(previous);
    }
  }
}

// The same for the records of a range that was deleted.
template <typename Response>
void TellDeleted(std::optional<std::vector<v1::KeyValue>> records, Response& response) {
  if (!records.has_value()) return TellPrevious(std::nullopt, response);
  if constexpr (std::is_same_v<Response, v1::OutcomeResponse>) {
    for (v1::KeyValue& record : *records) *response.mutable_answer()->add_deleted_kvs() = std::move(record);
  } else if constexpr (std::is_same_v<Response, v1::DeleteRangeResponse>) {
    for (v1::KeyValue& record : *records) *response.add_previous() = std::move(record);
  }
}

// The error for a read whose answer has found no room in time.
Failure NoRoomForRead();
// Turns a refusal by the state machine into an error for the client.
Failure RefusalOf(const v1::CommandResult& result);

}  // namespace decree::rpc
