#include "kv/auth/rights.h"

#include "kv/transaction_shape.h"

namespace decree::kv {

v1::CommandResult::Refusal RefusalFor(Denial denial) {
  if (denial == Denial::kNone) return v1::CommandResult::REFUSAL_NONE;
  if (denial == Denial::kNoCredentials) return v1::CommandResult::REFUSAL_NO_CREDENTIALS;
  return denial == Denial::kInvalidToken ? v1::CommandResult::REFUSAL_INVALID_TOKEN
                                         : v1::CommandResult::REFUSAL_PERMISSION_DENIED;
}

Rights::Rights(const AuthTable& table, const v1::Principal& principal)
    : table_(table), is_unlimited_(!table.is_enabled() || principal.is_system()) {
  if (is_unlimited_) return;
  const v1::StoredUser* const user = table.FindUser(principal.user());
  if (principal.generation() != 0 && (user == nullptr || user->generation() != principal.generation())) {
    identity_ = Denial::kInvalidToken;
  } else if (user == nullptr) {
    identity_ = principal.user().empty() ? Denial::kNoCredentials : Denial::kUnknownUser;
  } else {
    user_ = user;
    is_unlimited_ = HasRootRole(*user);
  }
}

Denial Rights::Demand(bool is_granted, Denial otherwise) const {
  if (identity_ != Denial::kNone) return identity_;
  return is_unlimited_ || is_granted ? Denial::kNone : otherwise;
}

Denial Rights::CheckRange(Right right, const KeyRange& range) const {
  return Demand(!is_unlimited_ && user_ != nullptr && table_.Covers(*user_, right, range),
                right == Right::kRead ? Denial::kNeedsRead : Denial::kNeedsWrite);
}

Denial Rights::CheckKey(Right right, const std::string& key) const {
  return is_unlimited_ ? Denial::kNone : CheckRange(right, RangeOfKey(key));
}

Denial Rights::CheckWrite(const KeyRange& range, bool also_reads) const {
  const Denial denial = CheckRange(Right::kWrite, range);
  return denial == Denial::kNone && also_reads ? CheckRange(Right::kRead, range) : denial;
}

Denial Rights::CheckOperation(const v1::Command& command) const {
  const auto write = [this](const auto& operation) {
    return CheckWrite(RangeOfKey(operation.key()), operation.return_previous());
  };
  // No default, so that the compiler reports an operation without a rule.
  switch (command.operation_case()) {
    case v1::Command::kPut:
      return write(command.put());
    case v1::Command::kDelete:
      return write(command.delete_());
    case v1::Command::kAppend:
      return write(command.append());
    case v1::Command::kDeleteRange: {
      const v1::DeleteRangeOperation& range = command.delete_range();
      // A partial delete names the key at which it stops, so a caller that can steer it could list the keys.
      const bool is_steered = range.partial() && (range.keys_max() != 0 || range.bytes_max() != 0);
      return CheckWrite(RangeOf(range), range.return_previous() || is_steered);
    }
    case v1::Command::kCompareAndSwap:
      return CheckWrite(RangeOfKey(command.compare_and_swap().key()), /*also_reads=*/true);
    case v1::Command::kCompareAndDelete:
      return CheckWrite(RangeOfKey(command.compare_and_delete().key()), /*also_reads=*/true);
    case v1::Command::kCounter:
      return CheckWrite(RangeOfKey(command.counter().key()), /*also_reads=*/true);
    case v1::Command::kGet:
      return CheckKey(Right::kRead, command.get().key());
    case v1::Command::kRange:
      return CheckRange(Right::kRead, RangeOf(command.range()));
    case v1::Command::kTxn:
    case v1::Command::kOpenSession:
    case v1::Command::kCloseSession:
    case v1::Command::kSettle:
    case v1::Command::kGrantLease:
    case v1::Command::kRevokeLease:
      return CheckUser();
    // Nodes make these commands themselves. They check each caller of a renewal before they combine the renewals.
    case v1::Command::kRenewLeases:
    case v1::Command::kExpireLeases:
      return Denial::kNone;
    case v1::Command::kJump:
      return command.jump().revision_min() == 0 ? Denial::kNone : CheckRoot();
    case v1::Command::kCompact:
    case v1::Command::kAuth:
    case v1::Command::OPERATION_NOT_SET:
      break;
  }
  return CheckRoot();
}

Denial Rights::CheckCommand(const v1::Command& command) const {
  if (is_unlimited_) return Denial::kNone;
  Denial first = CheckOperation(command);
  const auto note = [&first](Denial denial) { first = first == Denial::kNone ? denial : first; };
  if (command.has_guard()) note(CheckKey(Right::kRead, command.guard().key()));
  VisitParts(
      command.txn(),
      [&](const v1::Comparison& compare) {
        note(CheckRange(Right::kRead, compare.key().empty() ? RangeOf(compare) : RangeOfKey(compare.key())));
      },
      [&](const v1::Command& operation) { note(CheckOperation(operation)); });
  return first;
}

// The id tells a user from an earlier one with the same name. No client address looks like this.
std::string Rights::SessionOwner() const {
  return user_ == nullptr ? "" : StrCat("user ", user_->name(), " (", user_->id(), ")");
}

bool Rights::MayUseSessionOf(const std::string& owner) const {
  return is_unlimited_ || (user_ != nullptr && owner == SessionOwner());
}

}  // namespace decree::kv
