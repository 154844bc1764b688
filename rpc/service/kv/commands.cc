#include "rpc/service/kv/commands.h"

#include <utility>

#include <algorithm>

#include "kv/command.h"
#include "kv/key_range.h"
#include "kv/sessions/sessions.h"
#include "kv/transaction_shape.h"
#include "paxos/core/protocol/feature_level.h"
#include "rpc/common/read_token.h"
#include "rpc/service/kv/transactions.h"

namespace decree::rpc {
namespace {

v1::Command UnnumberedCommandFor(const v1::RequestHeader& header) {
  v1::Command command = GuardedCommandFor(header);
  command.set_session(header.session());
  return command;
}

v1::Command CommandFor(const v1::RequestHeader& header) {
  v1::Command command = UnnumberedCommandFor(header);
  command.set_number(header.number());
  command.set_first_unanswered(header.first_unanswered());
  return command;
}

template <typename Request>
v1::Command CounterCommandFor(Request& request) {
  v1::Command command = CommandFor(request.header());
  command.mutable_counter()->mutable_key()->swap(*request.mutable_key());
  command.mutable_counter()->set_return_previous(request.return_previous());
  return command;
}

template <typename Request, typename Operation>
void MoveExpectation(Request& request, Operation& operation) {
  if (request.has_expected_value()) operation.mutable_expected_value()->swap(*request.mutable_expected_value());
  if (request.has_expected_version()) operation.set_expected_version(request.expected_version());
  if (request.has_expected_mod_revision()) operation.set_expected_mod_revision(request.expected_mod_revision());
}

Status CheckSessionNumber(const v1::Command& command) {
  if (command.session() == 0) {
    if (command.number() == 0) return OkStatus();
    return absl::InvalidArgumentError("the request has a number and no session; open one first");
  }
  if (command.number() == 0) {
    return absl::InvalidArgumentError("the request has a session and no number; numbers begin at 1");
  }
  if (command.first_unanswered() <= command.number()) return OkStatus();
  return absl::InvalidArgumentError(StrCat("first_unanswered is ", command.first_unanswered(),
                                           ", above the request's own number ", command.number()));
}

Status CheckNamesRequest(uint64_t session, uint64_t number) {
  if (session != 0 && number != 0) return OkStatus();
  return absl::InvalidArgumentError("the header must have the session and number of the write to look up");
}

Status CheckOrder(const v1::RangeRequest& request) {
  if (!v1::RangeRequest::Sort_IsValid(request.sort())) {
    return absl::InvalidArgumentError(
        StrCat("sort ", static_cast<int>(request.sort()), " is not known to this version"));
  }
  const bool is_by_key = request.sort() == v1::RangeRequest::SORT_KEY;
  if (is_by_key && request.skip() != 0) {
    return absl::InvalidArgumentError("skip cannot be used when sorting by key; continue from the last page's next");
  }
  if (!is_by_key && request.count_only())
    return absl::InvalidArgumentError("count_only cannot be sorted; leave sort out");
  return OkStatus();
}

// Looks at every field that a later level has added, because an older node would ignore it and diverge.
uint32_t LevelOfOperation(const v1::Command& command) {
  constexpr uint32_t kFirstLevel = 1;
  const auto is_large = [](const auto&... values) { return ((values.size() > kv::kBaseValueBytesMax) || ...); };
  const auto level = [](uint32_t base, bool needs_leases) { return needs_leases ? paxos::kLeasesLevel : base; };
  switch (command.operation_case()) {
    case v1::Command::kPut: {
      const v1::PutOperation& put = command.put();
      return level(kFirstLevel, put.lease() != 0 || put.keep_value() || put.keep_lease() || is_large(put.value()));
    }
    case v1::Command::kCompareAndSwap: {
      const v1::CompareAndSwapOperation& swap = command.compare_and_swap();
      return level(kFirstLevel, swap.lease() != 0 || is_large(swap.value(), swap.expected_value()));
    }
    case v1::Command::kOpenSession:
      return command.open_session().id_base() != 0 ? paxos::kOwnSessionsLevel : kFirstLevel;
    case v1::Command::kCompareAndDelete:
      return level(paxos::kGuardsLevel, is_large(command.compare_and_delete().expected_value()));
    case v1::Command::kDeleteRange:
      return level(paxos::kGuardsLevel,
                   command.delete_range().ignore_value_bytes() || command.delete_range().partial());
    case v1::Command::kCounter:
    case v1::Command::kAppend:
      return level(paxos::kGuardsLevel, is_large(command.append().suffix()));
    case v1::Command::kGet:
    case v1::Command::kRange:
      return level(paxos::kTransactionsLevel, command.range().with_total());
    case v1::Command::kTxn:
      if (std::ranges::any_of(command.txn().compares(), &v1::Comparison::has_number)) return paxos::kUsersLevel;
      return level(paxos::kTransactionsLevel, std::ranges::any_of(command.txn().compares(), [&](const auto& compare) {
                     return is_large(compare.value());
                   }));
    case v1::Command::kJump:
      return command.jump().revision_min() != 0 ? paxos::kUsersLevel : paxos::kRevisionJumpLevel;
    case v1::Command::kAuth:
      return paxos::kUsersLevel;
    case v1::Command::kGrantLease:
    case v1::Command::kRevokeLease:
    case v1::Command::kRenewLeases:
    case v1::Command::kExpireLeases:
      return paxos::kLeasesLevel;
    case v1::Command::kDelete:
    case v1::Command::kCloseSession:
    case v1::Command::kSettle:
    case v1::Command::kCompact:
    case v1::Command::OPERATION_NOT_SET:
      break;
  }
  return kFirstLevel;
}

}  // namespace

// ---- Writes ----

v1::Command MakeCommand(v1::PutRequest& request) {
  v1::Command command = CommandFor(request.header());
  v1::PutOperation& put = *command.mutable_put();
  put.mutable_key()->swap(*request.mutable_key());
  put.mutable_value()->swap(*request.mutable_value());
  put.set_return_previous(request.return_previous());
  put.set_lease(request.lease());
  put.set_keep_value(request.keep_value());
  put.set_keep_lease(request.keep_lease());
  return command;
}

v1::Command MakeCommand(v1::DeleteRequest& request) {
  v1::Command command = CommandFor(request.header());
  v1::DeleteOperation& del = *command.mutable_delete_();
  del.mutable_key()->swap(*request.mutable_key());
  del.set_return_previous(request.return_previous());
  return command;
}

v1::Command MakeCommand(v1::CompareAndSwapRequest& request) {
  v1::Command command = CommandFor(request.header());
  v1::CompareAndSwapOperation& swap = *command.mutable_compare_and_swap();
  swap.mutable_key()->swap(*request.mutable_key());
  swap.mutable_value()->swap(*request.mutable_value());
  swap.set_lease(request.lease());
  MoveExpectation(request, swap);
  if (request.has_expected_absent()) swap.set_expected_absent(request.expected_absent());
  if (swap.has_expected_version() && swap.expected_version() == 0) swap.set_expected_absent(true);
  if (swap.has_expected_mod_revision() && swap.expected_mod_revision() == 0) swap.set_expected_absent(true);
  return command;
}

v1::Command MakeCommand(v1::CompareAndDeleteRequest& request) {
  v1::Command command = CommandFor(request.header());
  v1::CompareAndDeleteOperation& del = *command.mutable_compare_and_delete();
  del.mutable_key()->swap(*request.mutable_key());
  MoveExpectation(request, del);
  return command;
}

v1::Command MakeCommand(v1::DeleteRangeRequest& request) {
  v1::Command command = CommandFor(request.header());
  v1::DeleteRangeOperation& del = *command.mutable_delete_range();
  del.mutable_first()->swap(*request.mutable_first());
  del.mutable_end()->swap(*request.mutable_end());
  del.mutable_prefix()->swap(*request.mutable_prefix());
  del.set_max_create_revision(request.max_create_revision());
  del.set_keys_max(request.keys_max());
  del.set_bytes_max(request.bytes_max());
  del.set_ignore_value_bytes(request.ignore_value_bytes());
  del.set_partial(request.partial());
  del.set_return_previous(request.return_previous());
  return command;
}

v1::Command MakeCommand(v1::PutIfAbsentRequest& request) {
  v1::Command command = CommandFor(request.header());
  v1::CompareAndSwapOperation& swap = *command.mutable_compare_and_swap();
  swap.mutable_key()->swap(*request.mutable_key());
  swap.mutable_value()->swap(*request.mutable_value());
  swap.set_expected_absent(true);
  swap.set_lease(request.lease());
  return command;
}

v1::Command MakeCommand(v1::AddRequest& request) {
  v1::Command command = CounterCommandFor(request);
  v1::CounterOperation& counter = *command.mutable_counter();
  counter.set_add(request.amount());
  if (request.has_min()) counter.set_min(request.min());
  if (request.has_max()) counter.set_max(request.max());
  return command;
}

v1::Command MakeCommand(v1::MaxRequest& request) {
  v1::Command command = CounterCommandFor(request);
  command.mutable_counter()->set_raise_to(request.number());
  return command;
}

v1::Command MakeCommand(v1::MinRequest& request) {
  v1::Command command = CounterCommandFor(request);
  command.mutable_counter()->set_lower_to(request.number());
  return command;
}

v1::Command MakeCommand(v1::AppendRequest& request) {
  v1::Command command = CommandFor(request.header());
  v1::AppendOperation& append = *command.mutable_append();
  append.mutable_key()->swap(*request.mutable_key());
  append.mutable_suffix()->swap(*request.mutable_suffix());
  append.set_return_previous(request.return_previous());
  append.set_length_max(request.length_max());
  return command;
}

v1::Command MakeCommand(v1::TxnRequest& request) {
  v1::Command command = CommandFor(request.header());
  MoveTransaction(request, *command.mutable_txn());
  // Clearing it would keep its memory.
  v1::TxnRequest rest;
  rest.set_allocated_header(request.release_header());
  if (request.has_read()) rest.set_read(request.read());
  rest.set_allocated_freshness(request.release_freshness());
  request.Swap(&rest);
  return command;
}

v1::Command MakeCommand(v1::CompactRequest& request) {
  v1::Command command = UnnumberedCommandFor(request.header());
  command.mutable_compact()->set_revision(request.revision());
  return command;
}

v1::Command MakeCommand(v1::GrantLeaseRequest& request) {
  v1::Command command = CommandFor(request.header());
  command.mutable_grant_lease()->set_ttl_ms(request.ttl_ms());
  command.mutable_grant_lease()->set_lease(request.lease());
  return command;
}

v1::Command MakeCommand(v1::RevokeLeaseRequest& request) {
  v1::Command command = CommandFor(request.header());
  command.mutable_revoke_lease()->set_lease(request.lease());
  return command;
}

v1::Command MakeCommand(v1::OpenSessionRequest& request) {
  v1::Command command = UnnumberedCommandFor(request.header());
  *command.mutable_open_session()->mutable_limits() = kv::ToWire(kv::SessionLimits());
  return command;
}

v1::Command MakeCommand(v1::CloseSessionRequest& request) {
  v1::Command command = UnnumberedCommandFor(request.header());
  command.mutable_close_session();
  return command;
}

v1::Command MakeCommand(v1::OutcomeRequest& request) {
  v1::Command command = UnnumberedCommandFor(request.header());
  command.set_number(request.header().number());
  command.mutable_settle();
  return command;
}

void SetJump(uint32_t level, uint64_t revision_min, v1::Command& command) {
  const auto since_1970 = std::chrono::system_clock::now().time_since_epoch();
  v1::JumpOperation& jump = *command.mutable_jump();
  jump.set_clock_us(std::max<int64_t>(since_1970 / std::chrono::microseconds(1), 0));
  jump.set_revision_min(revision_min);
  jump.set_is_short(level >= paxos::kShortJumpsLevel);
}

uint32_t LevelOf(const v1::Command& command) {
  if (command.jump().is_short() || (command.has_guard() && kv::IsAdministrative(command)))
    return paxos::kShortJumpsLevel;
  if (command.has_principal()) return paxos::kUsersLevel;
  uint32_t level = std::max(LevelOfOperation(command), command.has_guard() ? paxos::kGuardsLevel : 0);
  kv::VisitParts(
      command.txn(), [](const v1::Comparison&) {},
      [&level](const v1::Command& operation) { level = std::max(level, LevelOfOperation(operation)); });
  return level;
}

Status Check(const v1::Command& command) {
  if (command.has_guard() && !kv::DoesSomethingToKeys(command) && !kv::IsAdministrative(command)) {
    return absl::InvalidArgumentError("only writes can have a guard; leave it out");
  }
  switch (command.operation_case()) {
    case v1::Command::kOpenSession:
      if (!command.open_session().has_limits()) return absl::InvalidArgumentError("a new session needs its limits");
      if (command.session() == 0) return OkStatus();
      return absl::InvalidArgumentError("the cluster assigns the session id; leave it out");
    case v1::Command::kCompact:
      if (command.session() == 0) return kv::CheckCommand(command);
      return absl::InvalidArgumentError("a compaction cannot belong to a session; leave the session out");
    case v1::Command::kJump:
      if (command.jump().revision_min() != 0) return kv::CheckCommand(command);
      return absl::InvalidArgumentError("a revision jump needs revision_min");
    case v1::Command::kExpireLeases:
      return absl::InvalidArgumentError("only the leader itself expires leases");
    case v1::Command::kCloseSession:
      if (command.session() != 0) return OkStatus();
      return absl::InvalidArgumentError("the header must name the session to close");
    case v1::Command::kSettle:
      return CheckNamesRequest(command.session(), command.number());
    default:
      RETURN_IF_ERROR(CheckSessionNumber(command));
      return kv::CheckCommand(command);
  }
}

// ---- Reads ----

Status CheckReadMode(v1::ReadMode read, const v1::Freshness& freshness) {
  if (!v1::ReadMode_IsValid(read)) {
    return absl::InvalidArgumentError(StrCat("read mode ", static_cast<int>(read), " is not known to this version"));
  }
  if (read == v1::READ_MODE_BOUNDED && freshness.staleness_max_us() == 0) {
    return absl::InvalidArgumentError("a bounded read needs freshness.staleness_max_us, of 1 or more");
  }
  if (read != v1::READ_MODE_BOUNDED && (freshness.staleness_max_us() != 0 || freshness.or_linearizable())) {
    return absl::InvalidArgumentError("only a bounded read may have staleness_max_us or or_linearizable");
  }
  if (read != v1::READ_MODE_AT_LEAST && freshness.wait_max_us() != 0) {
    return absl::InvalidArgumentError("only an at-least read may have wait_max_us");
  }
  if (freshness.at_least().empty()) {
    if (read != v1::READ_MODE_AT_LEAST) return OkStatus();
    return absl::InvalidArgumentError("an at-least read needs freshness.at_least, the token of an earlier response");
  }
  if (read == v1::READ_MODE_STALE)
    return absl::InvalidArgumentError("a stale read cannot have a read token; use the mode at-least");
  if (ReadToken::Decode(freshness.at_least()).has_value()) return OkStatus();
  return absl::InvalidArgumentError("the read token is malformed; pass the token of a response header unchanged");
}

Status Check(const v1::GetRequest& request) {
  RETURN_IF_ERROR(CheckReadMode(request.read(), request.freshness()));
  return kv::CheckKey(request.key());
}

Status Check(const v1::RangeRequest& request) {
  RETURN_IF_ERROR(CheckReadMode(request.read(), request.freshness()));
  RETURN_IF_ERROR(CheckOrder(request));
  return kv::CheckRangeOf(request);
}

Status Check(const v1::HistoryRequest& request) {
  RETURN_IF_ERROR(CheckReadMode(request.read(), request.freshness()));
  return kv::CheckKey(request.key());
}

Status Check(const v1::OutcomeRequest& request) {
  return CheckNamesRequest(request.header().session(), request.header().number());
}

}  // namespace decree::rpc
