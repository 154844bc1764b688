#pragma once
// Turns clients' requests into commands for the state machine, and validates them.

#include <string>

#include "decree/v1/coordination.pb.h"
#include "decree/v1/kv.pb.h"
#include "decree/v1/log.pb.h"
#include "paxos/base/status.h"

namespace decree::rpc {

// ---- Writes ----

// These move keys and values out of the request.
v1::Command MakeCommand(v1::PutRequest& request);
v1::Command MakeCommand(v1::DeleteRequest& request);
v1::Command MakeCommand(v1::CompareAndSwapRequest& request);
v1::Command MakeCommand(v1::CompareAndDeleteRequest& request);
v1::Command MakeCommand(v1::DeleteRangeRequest& request);
v1::Command MakeCommand(v1::PutIfAbsentRequest& request);
v1::Command MakeCommand(v1::AddRequest& request);
v1::Command MakeCommand(v1::MaxRequest& request);
v1::Command MakeCommand(v1::MinRequest& request);
v1::Command MakeCommand(v1::AppendRequest& request);
// Of the request, only its header and its read mode are left.
v1::Command MakeCommand(v1::TxnRequest& request);
v1::Command MakeCommand(v1::CompactRequest& request);
// The caller must set the base of the id.
v1::Command MakeCommand(v1::GrantLeaseRequest& request);
v1::Command MakeCommand(v1::RevokeLeaseRequest& request);
// The caller must set the owner.
v1::Command MakeCommand(v1::OpenSessionRequest& request);
v1::Command MakeCommand(v1::CloseSessionRequest& request);
// The command that settles the fate of the request in question.
v1::Command MakeCommand(v1::OutcomeRequest& request);

// The feature level from which on all members know such a command.
uint32_t LevelOf(const v1::Command& command);
// Validates a command, whether it came from a client or was forwarded. Errors are kInvalidArgument and name the field,
// the limit and the size.
Status Check(const v1::Command& command);

// ---- Reads ----

// The same for reads.
Status Check(const v1::GetRequest& request);
Status Check(const v1::RangeRequest& request);
Status Check(const v1::HistoryRequest& request);
Status Check(const v1::OutcomeRequest& request);
// Whether the mode is known, and `freshness` suits it.
Status CheckReadMode(v1::ReadMode read, const v1::Freshness& freshness);

// A command without an operation yet, with the guard of a request or of its header.
template <typename Request>
v1::Command GuardedCommandFor(const Request& request) {
  v1::Command command;
  if (!request.has_guard()) return command;
  command.mutable_guard()->set_key(request.guard().key());
  command.mutable_guard()->set_create_revision(request.guard().create_revision());
  return command;
}

// Makes `command` a revision jump at the present time, in the form that this feature level has.
void SetJump(uint32_t level, uint64_t revision_min, v1::Command& command);

}  // namespace decree::rpc
