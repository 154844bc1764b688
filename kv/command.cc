#include "kv/command.h"

#include "kv/auth/auth_changes.h"
#include "kv/error_reason.h"
#include "kv/history/revision_jumps.h"
#include "kv/key_range.h"
#include "kv/sessions/legacy_sessions.h"
#include "kv/sessions/sessions.h"
#include "kv/transaction_check.h"
#include "kv/transaction_shape.h"
#include "paxos/base/checksum.h"

namespace decree::kv {
namespace {

constexpr uint64_t kHashSeed = 0x72657175657374;  // "request"

bool IsWellFormed(const v1::OpenSessionOperation& open) {
  if (legacy::IsLegacyOpen(open)) return true;
  const size_t owner_bytes = open.owner().size();
  return owner_bytes > 0 && owner_bytes <= kOwnerBytesMax && FromWire(open.limits()).has_value();
}

Status CheckOperation(const v1::PutOperation& put) {
  RETURN_IF_ERROR(CheckKey(put.key()));
  if (put.keep_value() && !put.value().empty())
    return absl::InvalidArgumentError("give a value or keep_value, not both");
  if (put.keep_lease() && put.lease() != 0) return absl::InvalidArgumentError("give a lease or keep_lease, not both");
  return CheckValue(put.value());
}

Status CheckOperation(const v1::GrantLeaseOperation& grant) {
  if (grant.ttl_ms() >= kLeaseTtlMinMs && grant.ttl_ms() <= kLeaseTtlMaxMs) return OkStatus();
  return absl::InvalidArgumentError(
      StrCat("the TTL is ", grant.ttl_ms(), " ms; it must be from ", kLeaseTtlMinMs, " to ", kLeaseTtlMaxMs, " ms"));
}

Status CheckOperation(const v1::LeaseIds& ids) {
  return CheckAtMost("the number of leases", ids.leases().size(), kLeasesPerCommandMax);
}

Status CheckOperation(const v1::CompareAndSwapOperation& swap) {
  RETURN_IF_ERROR(CheckKey(swap.key()));
  RETURN_IF_ERROR(CheckValue(swap.value()));
  if (swap.has_expected_absent() && !swap.expected_absent()) {
    return absl::InvalidArgumentError("expected_absent is false; leave it out, or set it");
  }
  if (swap.expected_case() == v1::CompareAndSwapOperation::EXPECTED_NOT_SET) {
    return absl::InvalidArgumentError(
        "a compare-and-swap must name what it expects: a value, a version, a revision, or absence");
  }
  return CheckValue(swap.expected_value());
}

Status CheckOperation(const v1::CompareAndDeleteOperation& del) {
  RETURN_IF_ERROR(CheckKey(del.key()));
  if (del.expected_case() == v1::CompareAndDeleteOperation::EXPECTED_NOT_SET) {
    return absl::InvalidArgumentError(
        "a compare-and-delete must name what it expects: a value, a version or a revision");
  }
  return CheckValue(del.expected_value());
}

Status CheckOperation(const v1::DeleteRangeOperation& del) {
  RETURN_IF_ERROR(CheckRangeOf(del));
  // A request that somebody forgot to fill in must not delete everything.
  if (RangeOf(del) == KeyRange()) {
    return absl::InvalidArgumentError("the range has no first, end or prefix; for all keys, set first to a zero byte");
  }
  RETURN_IF_ERROR(CheckAtMost("keys_max", del.keys_max(), kBudgetKeys));
  return CheckAtMost("bytes_max", del.bytes_max(), kBudgetBytes);
}

Status CheckOperation(const v1::CounterOperation& counter) {
  if (counter.has_min() && counter.has_max() && counter.min() > counter.max()) {
    return absl::InvalidArgumentError(StrCat("min is ", counter.min(), ", above max, which is ", counter.max()));
  }
  return CheckKey(counter.key());
}

Status CheckOperation(const v1::AppendOperation& append) {
  RETURN_IF_ERROR(CheckKey(append.key()));
  RETURN_IF_ERROR(CheckValue(append.suffix()));
  return CheckAtMost("length_max", append.length_max(), kBaseValueBytesMax);
}

Status CheckOperation(const v1::RangeOperation& range) {
  if (v1::RangeOperation::Sort_IsValid(range.sort())) return CheckRangeOf(range);
  return absl::InvalidArgumentError("a range in a transaction must be sorted by key, version or a revision");
}

Status CheckInTransaction(const v1::Command& operation) {
  if (operation.has_get()) return CheckKey(operation.get().key());
  if (operation.has_range()) return CheckOperation(operation.range());
  if (operation.delete_range().partial())
    return absl::InvalidArgumentError("a delete in a transaction cannot be partial");
  if (DoesSomethingToKeys(operation) && !IsLeaseCommand(operation)) return CheckCommand(operation);
  return absl::InvalidArgumentError("the operation is of a kind that this version does not know");
}

Status CheckOperation(const v1::TransactionOperation& txn) {
  RETURN_IF_ERROR(CheckAtMost("keys_max", txn.keys_max(), kBudgetKeys));
  RETURN_IF_ERROR(CheckAtMost("bytes_max", txn.bytes_max(), kBudgetBytes));
  return CheckTransaction(txn, CheckInTransaction);
}

Status CheckGuard(const v1::CommandGuard& guard) {
  const Status key = CheckKey(guard.key());
  return key.ok() ? key : WithPrefix("guard: ", key);
}

}  // namespace

std::optional<v1::Command> ParseCommand(std::string_view bytes) {
  v1::Command command;
  if (!command.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return std::nullopt;
  return command;
}

Status CheckCommand(const v1::Command& command) {
  if (command.has_guard()) RETURN_IF_ERROR(CheckGuard(command.guard()));
  switch (command.operation_case()) {
    case v1::Command::kPut:
      return CheckOperation(command.put());
    case v1::Command::kDelete:
      return CheckKey(command.delete_().key());
    case v1::Command::kCompareAndSwap:
      return CheckOperation(command.compare_and_swap());
    case v1::Command::kCompareAndDelete:
      return CheckOperation(command.compare_and_delete());
    case v1::Command::kDeleteRange:
      return CheckOperation(command.delete_range());
    case v1::Command::kCounter:
      return CheckOperation(command.counter());
    case v1::Command::kAppend:
      return CheckOperation(command.append());
    case v1::Command::kTxn:
      return CheckOperation(command.txn());
    case v1::Command::kGrantLease:
      return CheckOperation(command.grant_lease());
    case v1::Command::kRenewLeases:
      return CheckOperation(command.renew_leases());
    case v1::Command::kExpireLeases:
      return CheckOperation(command.expire_leases());
    case v1::Command::kAuth:
      return CheckAuthOperation(command.auth());
    case v1::Command::kJump:
      return CheckAtMost("revision_min", command.jump().revision_min(), RevisionJumps::kClockMaxUs);
    case v1::Command::kRevokeLease:
    case v1::Command::kOpenSession:
    case v1::Command::kCloseSession:
    case v1::Command::kSettle:
    case v1::Command::kCompact:
      return OkStatus();
    case v1::Command::kGet:
    case v1::Command::kRange:
    case v1::Command::OPERATION_NOT_SET:
      break;
  }
  return absl::InvalidArgumentError("the command has no operation that this version knows");
}

bool IsWellFormed(const v1::Command& command) {
  const bool in_session = command.session() != 0;
  switch (command.operation_case()) {
    case v1::Command::kGet:
    case v1::Command::kRange:
    case v1::Command::OPERATION_NOT_SET:
      return false;
    case v1::Command::kOpenSession:
      return !in_session && IsWellFormed(command.open_session());
    case v1::Command::kCompact:
    case v1::Command::kJump:
    case v1::Command::kRenewLeases:
    case v1::Command::kExpireLeases:
    case v1::Command::kAuth:
      return !in_session;
    case v1::Command::kCloseSession:
      return in_session;
    case v1::Command::kSettle:
      return in_session && command.number() != 0;
    default:
      return !in_session || command.number() != 0;
  }
}

bool MayAddToKeys(const v1::Command& command) {
  const auto adds = [](const v1::Command& write) {
    return write.has_put() || write.has_compare_and_swap() || write.has_counter() || write.has_append() ||
           write.has_grant_lease();
  };
  return command.has_txn() ? HasOperation(command.txn(), adds) : adds(command);
}

bool DoesSomethingToKeys(const v1::Command& command) {
  switch (command.operation_case()) {
    case v1::Command::kOpenSession:
    case v1::Command::kCloseSession:
    case v1::Command::kSettle:
    case v1::Command::kCompact:
    case v1::Command::kRenewLeases:
    case v1::Command::kExpireLeases:
    case v1::Command::kJump:
    case v1::Command::kAuth:
    case v1::Command::OPERATION_NOT_SET:
      return false;
    default:
      return true;
  }
}

bool IsLeaseCommand(const v1::Command& command) {
  return command.has_grant_lease() || command.has_revoke_lease() || command.has_renew_leases() ||
         command.has_expire_leases();
}

uint64_t RequestHash(v1::Command& command) {
  const uint64_t session = command.session();
  const uint64_t number = command.number();
  const uint64_t floor = command.first_unanswered();
  command.clear_session();
  command.clear_number();
  command.clear_first_unanswered();
  // A retry may come with a new token.
  v1::Principal* const principal = command.release_principal();
  const uint64_t hash = Checksum(command.SerializeAsString(), kHashSeed);
  command.set_allocated_principal(principal);
  command.set_session(session);
  command.set_number(number);
  command.set_first_unanswered(floor);
  return hash == 0 ? 1 : hash;
}

}  // namespace decree::kv
